# SPDX-License-Identifier: Apache-2.0
id: current-checksum
system: ./store
provider: local
nodes: 1
workload: {name: set, clients: 3, rate: 30}
window: 7s
nemesis:
  budget: {nodes_down: all}
  faults:
    - {fault: stop, at: 1s, duration: 10ms, knobs: {checksum: adler32}}
    - {fault: power-cut, at: 2500ms, duration: 10ms}
    - {fault: kill, at: 4s, duration: 10ms, knobs: {}}
