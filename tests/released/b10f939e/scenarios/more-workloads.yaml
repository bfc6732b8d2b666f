# SPDX-License-Identifier: Apache-2.0
# The keys of further workloads, and of retries.
id: more-workloads
provider: local
system:
  name: mine
  client: python3 client.py
  capabilities: [register, slots, reservations]
  ports: [7000]
  start: exec mydb
  promises: [independent_workloads]
  remembers: {for: 24h, same: [value], functions: [write], reuse: refused}
workload: {name: register, sticky_percent: 20, duplicate_percent: 5}
more_workloads:
  - {name: slots, pool_size: 10, listing: 1}
  - {name: reservations, ttl_ms: 3s}
window: 1m
await_restarts: true
failure_rate: {failed: 7, runs: 10, faults: {kill: 1}}
nemesis:
  faults:
    - {fault: kill, target: event, duration: 10ms,
       on: [{file: wal, operation: create}, {file: wal, operation: truncate, same_file: true}]}
