# SPDX-License-Identifier: Apache-2.0
id: valkey-slot-migration
description: >-
  All primaries migrate slots at the same time, without any fault.  Valkey 9.1.0
  aborts when an import ends while an export has paused writes (docs/FOUND.md).
system: valkey-cluster
links: {delay: 20ms} # which makes the pause longer
workload:
  name: set
  clients: 4
  rate: 40
  keys: 8
nemesis:
  interval: 3s
  start_after: 1s
  faults:
    - fault: action
      name: migrate-slots
      target: primary of each shard
      duration: 1ms
window: 40s
expect: unexpected_exit
evidence:
  operations: 20
