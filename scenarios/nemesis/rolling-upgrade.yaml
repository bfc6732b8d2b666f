# SPDX-License-Identifier: Apache-2.0
description: >-
  A rolling upgrade to another version of the system (its parameter
  other_binary), then a rolling downgrade.
window: 1800s
start_after: 3s
interval: 50s
jitter: 0.1
faults:
  - fault: upgrade
    target: all
    step: 4s
    duration: 22s
evidence: # a minute
  faults: 1
