# SPDX-License-Identifier: Apache-2.0
id: one-block
system: ./store
provider: local
nodes: 1
workload: {name: register, clients: 3, rate: 30, value_bytes: 1000000, frozen_keys: 4, weights: {read: 20, write: 70}}
window: 5s
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: kill, at: 2900ms, duration: 10ms}]
