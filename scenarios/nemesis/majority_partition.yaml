# SPDX-License-Identifier: Apache-2.0
description: Two of three replicas are isolated, also from each other.
window: 30s
failure: majority_partition
budget:
  nodes_down: all
faults:
  - fault: partition
    target: majority
    at: 8s
    duration: 8s
    shape: isolate
evidence: # a minute
  faults: 2
