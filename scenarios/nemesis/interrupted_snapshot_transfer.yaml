# SPDX-License-Identifier: Apache-2.0
description: A backup loses the sender of its snapshot during the transfer.
window: 30s
failure: interrupted_snapshot_transfer
max_concurrent: 2
budget:
  nodes_down: majority
faults:
  - fault: kill
    target: n3
    at: 4s
    duration: 9s
  - fault: crash-point
    target: primary
    at: 11s
    duration: 8s
    point: transfer-serve
    within: 0s
evidence: # a minute
  faults: 2
