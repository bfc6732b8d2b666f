# SPDX-License-Identifier: Apache-2.0
description: >-
  Storage faults on one replica at a time: a full file system; truncated,
  corrupted or rolled back files; a failing, full, slow or stalled disk. Also
  memory and CPU pressure.
window: 1800s
start_after: 3s
flip_flop:
  period: 11s
  faults:
    - fault: disk-slow
      target: primary
      duration: 3s
      delay: 50ms
    - fault: file-flip
      target: one
      duration: 2s
      file: "log/*.log"
    - fault: disk-fill
      target: primary
      duration: 3s
    - fault: disk-error
      target: one
      duration: 3s
      kind: write
    - fault: file-truncate
      target: one
      duration: 2s
      file: "log/*.log"
    - fault: cpu-pressure
      target: primary
      duration: 3s
    - fault: disk-stall
      target: primary
      duration: 3s
    - fault: file-rollback
      target: one
      duration: 2s
    - fault: disk-full
      target: one
      duration: 3s
    - fault: memory-pressure
      target: one
      duration: 3s
evidence: # a minute
  faults: 4
  leader_changes: 1
