# SPDX-License-Identifier: Apache-2.0
description: >-
  Partitions between the replicas: the primary is isolated with its clients, or
  in one direction only; or one backup is isolated, or each (no quorum
  anywhere). Sometimes the primary is paused.
window: 1800s
start_after: 2s
interval: 9s
jitter: 0.2
budget:
  nodes_down: majority
faults:
  - fault: partition
    target: primary
    shape: isolate
    weight: 3
    duration: 4s
  - fault: partition
    target: one-backup
    shape: isolate
    weight: 1
    duration: 4s
  - fault: partition
    target: backups
    shape: isolate
    weight: 1
    duration: 3s
  - fault: partition
    target: primary
    shape: one_way
    weight: 1
    duration: 4s
  - fault: pause
    target: primary
    weight: 1
    duration: 3s
evidence: # a minute
  faults: 4
  primary_hits: 2
  unknown_attempts: 4
  leader_changes: 2
