# SPDX-License-Identifier: Apache-2.0
description: >-
  Wall clocks, mostly the primary's, jump, strobe, drift or freeze. No promise
  of the system may depend on them.
window: 1800s
start_after: 3s
interval: 7s
jitter: 0.2
faults:
  - fault: clock-bump
    target: primary
    weight: 3
    duration: 3s
  - fault: clock-bump
    target: random-subset
    weight: 1
    duration: 3s
  - fault: clock-strobe
    target: primary
    weight: 2
    duration: 4s
  - fault: clock-drift
    target: one
    weight: 2
    duration: 6s
  - fault: clock-freeze
    target: primary
    weight: 2
    duration: 4s
evidence: # a minute
  faults: 2
  primary_hits: 1
