# SPDX-License-Identifier: Apache-2.0
id: redis-io-threads
description: With I/O threads, Redis replies before it has logged a write (docs/FOUND.md).
system: {name: ./redis, binary: server, knobs: {io-threads: 2}}
provider: local
nodes: 1
workload: {name: set, clients: 12, rate: 200, reader_percent: 10}
window: 8s
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: kill, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {early_ack: write, limit: 6}]}
