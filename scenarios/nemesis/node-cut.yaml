# SPDX-License-Identifier: Apache-2.0
description: >-
  One random node at a time is cut off from the other nodes, while clients still
  reach it. The system need not report its primary.
window: 1800s
start_after: 2s
interval: 6s
jitter: 0.2
faults:
  - fault: partition
    target: one
    shape: isolate
    duration: 3s
evidence: # a minute
  faults: 5
