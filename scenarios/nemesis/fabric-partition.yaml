# SPDX-License-Identifier: Apache-2.0
description: >-
  Partitions in the switch, with no change in a guest. The primary is cut off
  from its backups (in one direction or both), from its clients, or from both;
  or a backup is isolated.
window: 1800s
start_after: 2s
interval: 9s
jitter: 0.2
faults:
  - fault: net-drop
    target: primary
    weight: 3
    duration: 4s
  - fault: net-drop
    target: primary
    direction: in
    weight: 1
    duration: 4s
  - fault: net-drop
    target: primary
    direction: out
    weight: 1
    duration: 4s
  - fault: net-drop
    target: primary
    links: all
    weight: 1
    duration: 4s
  - fault: net-drop
    target: primary
    links: clients
    weight: 1
    duration: 3s
  - fault: net-drop
    target: one-backup
    links: all
    weight: 1
    duration: 4s
evidence: # a minute
  faults: 4
  primary_hits: 2
  unknown_attempts: 4
  leader_changes: 2
