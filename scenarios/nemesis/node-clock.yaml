# SPDX-License-Identifier: Apache-2.0
description: >-
  Wall clocks of random nodes jump, strobe, drift or freeze. The system need not
  report its primary.
window: 1800s
start_after: 3s
interval: 7s
jitter: 0.2
faults:
  - fault: clock-bump
    target: random-subset
    weight: 3
    duration: 3s
  - fault: clock-strobe
    target: one
    weight: 2
    duration: 4s
  - fault: clock-drift
    target: one
    weight: 2
    duration: 6s
  - fault: clock-freeze
    target: one
    weight: 2
    duration: 4s
evidence: # a minute
  faults: 2
