# SPDX-License-Identifier: Apache-2.0
id: stale-cache
system: {name: ./raft, knobs: {gap: 300}}
provider: local
workload: {name: register, clients: 4, rate: 200}
window: 60s
nemesis:
  start_after: 0s
  faults: [{fault: net-drop, target: one-backup, duration: 30s, until: {event: ok, nth: 500}, on: {episode: long-partition}}]
