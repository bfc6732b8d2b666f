# SPDX-License-Identifier: Apache-2.0
description: >-
  Crashes during partitions: a replica dies while another is isolated, so writes
  are indeterminate until one of them is back. Sometimes the primary dies 3 ms
  after a request, about when it commits.
window: 1800s
max_concurrent: 2
budget:
  nodes_down: majority
tracks:
  - start_after: 2s
    interval: 7s
    jitter: 0.4
    faults:
      - fault: kill
        target: primary
        weight: 3
        duration: 1500ms
      - fault: kill
        target: one-backup
        weight: 1
        duration: 1500ms
  - start_after: 4s
    interval: 8s
    jitter: 0.4
    faults:
      - fault: partition
        target: one-backup
        shape: isolate
        weight: 1
        duration: 4s
      - fault: partition
        target: primary
        shape: isolate
        weight: 1
        duration: 4s
  - faults:
      - fault: kill
        target: primary
        duration: 1500ms
        on: {event: invoke, after: 3ms, every: 3000, limit: 30}
evidence: # a minute
  faults: 4
  primary_hits: 2
  unknown_attempts: 4
  leader_changes: 2
