# SPDX-License-Identifier: Apache-2.0
description: >-
  A crash, a partition and a pause of the primary, and a power cut of all nodes,
  in random order.
window: 45s
start_after: 4s
interval: 9s
jitter: 0.1
budget:
  nodes_down: all
faults: # dealt in rounds: each once before one comes again
  - fault: kill
    target: primary
    duration: 2s
  - fault: partition
    target: primary
    shape: isolate
    duration: 5s
  - fault: pause
    target: primary
    duration: 5s
  - fault: power-cut
    target: all
    duration: 1s
    policy: tear
    flush_latency: 20ms
evidence: # a minute
  faults: 5
  primary_hits: 4
