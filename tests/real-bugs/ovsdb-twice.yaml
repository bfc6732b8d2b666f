# SPDX-License-Identifier: Apache-2.0
id: ovsdb-twice
system: {name: ./ovsdb, knobs: {election_ms: 300}}
provider: local
workload: {name: counter, clients: 8, rate: 90, key_writes: 8, weights: {add: 100, read: 10}}
window: 11s
nemesis:
  faults:
    - {fault: net-hold, target: primary, direction: out, peers: n2, at: [1s, 3s, 5s, 7s], duration: 850ms}
