# SPDX-License-Identifier: Apache-2.0
description: >-
  One member after the other leaves the cluster for good, and a new one with an
  empty disk takes its place: for systems that name no primary, too.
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
