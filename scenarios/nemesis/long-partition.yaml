# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary is cut off from the other nodes until they elect a new one.
  Clients still reach it.
window: 1800s
start_after: 3s
interval: 45s
jitter: 0.1
faults:
  - fault: partition
    target: primary
    shape: isolate
    duration: 18s
evidence: # a minute
  faults: 1
  primary_hits: 1
