# SPDX-License-Identifier: Apache-2.0
description: >-
  All machines are reset at once, and lose their page caches.
window: 1800s
start_after: 10s
interval: 60s
budget:
  nodes_down: all
faults:
  - fault: vm-reset
    target: all
    duration: 1s
evidence: # a minute; a machine may take several to boot
  operations: 20
  faults: 0.2
