# SPDX-License-Identifier: Apache-2.0
description: >-
  One random node at a time is killed and restarted. The system need not report
  its primary.
window: 1800s
start_after: 2s
interval: 4s
jitter: 0.2
faults:
  - fault: kill
    target: one
    duration: 1s
evidence: # a minute
  faults: 8
