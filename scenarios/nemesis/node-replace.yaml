# SPDX-License-Identifier: Apache-2.0
description: >-
  One member at a time is removed, and a new one with an empty disk replaces it.
  The system need not report its primary.
window: 1800s
start_after: 6s
interval: 14s
jitter: 0.2
faults:
  - fault: member-replace
    target: one
    duration: 3s
evidence: # a minute
  faults: 2
