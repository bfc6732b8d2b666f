# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary is killed, paused, or cut off from the other nodes but not from
  its clients, for long enough to cause a failover.
window: 1800s
start_after: 5s
interval: 60s
jitter: 0.1
faults:
  - fault: partition
    target: primary
    shape: isolate
    duration: 30s
  - fault: kill
    target: primary
    duration: 30s
  - fault: pause
    target: primary
    duration: 30s
evidence: # a minute
  faults: 1
  primary_hits: 1
  leader_changes: 1
