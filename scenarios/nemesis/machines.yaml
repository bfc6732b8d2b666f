# SPDX-License-Identifier: Apache-2.0
description: >-
  One VM at a time is paused, throttled, short of memory, unplugged or reset, or
  its kernel panics.
window: 1800s
start_after: 3s
flip_flop:
  period: 16s
  faults:
    - fault: vm-pause
      target: primary
      duration: 3s
    - fault: vm-link-down
      target: one
      duration: 4s
    - fault: vm-reset
      target: primary
      duration: 2s
    - fault: vm-balloon
      target: one
      duration: 4s
    - fault: vm-nmi
      target: one
      duration: 2s
    - fault: vm-throttle
      target: primary
      duration: 4s
evidence: # a minute
  faults: 3
  leader_changes: 1
