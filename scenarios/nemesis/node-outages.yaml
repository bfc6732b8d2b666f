# SPDX-License-Identifier: Apache-2.0
description: >-
  One random node at a time is killed, isolated or paused, and all nodes lose
  power at once. The system need not report its primary.
window: 60s
start_after: 3s
interval: 7s
jitter: 0.1
budget:
  nodes_down: all
faults: # dealt in rounds: each once before one comes again
  - fault: kill
    target: one
    duration: 1s
  - fault: partition
    target: one
    shape: isolate
    duration: 4s
  - fault: pause
    target: one
    duration: 4s
  - fault: power-cut
    target: all
    duration: 1s
    policy: tear
    flush_latency: 5ms
evidence: # a minute
  faults: 4
