# SPDX-License-Identifier: Apache-2.0
description: >-
  All replicas, or a majority, lose power at once, and with it their unflushed
  writes.
window: 1800s
start_after: 6s
interval: 16s
jitter: 0.2
budget:
  nodes_down: all
faults:
  - fault: power-cut
    target: all
    weight: 3
    duration: 1s
    policy: tear
    flush_latency: 20ms
  - fault: power-cut
    target: all
    weight: 1
    duration: 1s
    policy: drop
    flush_latency: 20ms
  - fault: power-cut
    target: majority
    weight: 1
    duration: 2s
    policy: subset
    flush_latency: 20ms
evidence: # a minute; emulated machines take a good part of each to start
  operations: 200
  faults: 1
  unknown_attempts: 4
  leader_changes: 1
