# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary is paused until another replaces it and leases expire. Then it
  resumes with its stale state.
window: 1800s
start_after: 5s
interval: 21s
jitter: 0.1
faults:
  - fault: pause
    target: primary
    duration: 14s
evidence: # a minute
  faults: 2
  primary_hits: 2
  leader_changes: 2
