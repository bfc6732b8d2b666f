# SPDX-License-Identifier: Apache-2.0
description: >-
  Nodes switch to another version of the system (its parameter other_binary) on
  the same data, and back. This tests mixed versions, upgrades and downgrades.
window: 1800s
start_after: 3s
interval: 14s
jitter: 0.2
faults:
  - fault: upgrade
    target: one
    duration: 6s
  - fault: upgrade
    target: primary
    duration: 6s
evidence: # a minute
  faults: 2
