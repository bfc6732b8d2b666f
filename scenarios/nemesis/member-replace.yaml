# SPDX-License-Identifier: Apache-2.0
description: >-
  Members, also the primary, are removed from the cluster. A new one with an
  empty disk replaces each.
window: 1800s
start_after: 6s
interval: 14s
jitter: 0.2
faults:
  - fault: member-replace
    target: primary
    duration: 3s
  - fault: member-replace
    target: one
    duration: 3s
evidence: # a minute
  faults: 2
