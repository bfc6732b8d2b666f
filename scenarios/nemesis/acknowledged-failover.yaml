# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary crashes right after a response, before its backups know that the
  write is committed. They learn it under the next primary.
window: 1800s
start_after: 3s
interval: 8s
jitter: 0.2
faults:
  - fault: crash-point
    target: primary
    duration: 2s
    point: after-reply
    within: 3s # a primary under load answers at once; one that is none, never
evidence: # a minute
  faults: 4
  primary_hits: 4
  leader_changes: 4
