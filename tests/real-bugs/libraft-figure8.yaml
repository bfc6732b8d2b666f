# SPDX-License-Identifier: Apache-2.0
id: libraft-figure8
system: ./libraft
provider: local
nodes: 3
workload: {name: register, clients: 12, rate: 100, impatient_percent: 100, impatient_timeout_ms: 150}
window: 7s
nemesis:
  start_after: 0s
  max_concurrent: 4
  share_nodes: [[net-drop, net-drop]]
  budget: {nodes_down: all}
  faults:
    - {fault: net-drop, label: a, target: primary, at: 500ms, duration: 3s, until: {fault: b}}
    - {fault: net-drop, label: b, target: event, on: [{fault: a}, {log: 'state 2->3'}], duration: 3s, until: {fault: d}}
    - {fault: net-drop, label: c, links: clients, target: event, on: [{fault: b}, {log: 'state 2->3'}], duration: 1s}
    - {fault: net-drop, label: d, target: event, on: {fault: c, after: 150ms}, duration: 1500ms}
