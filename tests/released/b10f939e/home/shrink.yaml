# SPDX-License-Identifier: Apache-2.0
# A bug that needs none of the faults.
id: shrink
provider: local
system: {name: ./faulty, env: {BUG: invent}}
workload: {name: register, clients: 1, rate: 40, keys: 1}
window: 3s
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults: [{fault: pause, at: 300ms, duration: 100ms}]
