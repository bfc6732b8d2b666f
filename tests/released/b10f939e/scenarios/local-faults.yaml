# SPDX-License-Identifier: Apache-2.0
# The faults of local nodes, with their parameters.
id: local-faults
system:
  name: redis
  actions: {save: redis-cli save}
provider: local
workload: register
window: 5m
nemesis:
  beyond_budget: true
  budget: {nodes_down: all, durability: all}
  interval: 10s
  jitter: 0
  faults:
    - {fault: kill, service: sentinel}
    - {fault: stop, service: main}
    - {fault: pause, service: all}
    - {fault: clock-bump, service: sentinel}
    - {fault: clock-strobe, service: sentinel}
    - {fault: clock-drift, service: sentinel}
    - {fault: clock-freeze, service: sentinel}
    - {fault: action, name: save}
    - {fault: net-hold, target: n1, peers: n2, links: nodes, direction: out, connections: open}
    - {fault: net-reset, target: n1, peers: n2, links: nodes}
    - {fault: net-drop-next, target: n1, peers: n2, links: nodes, direction: in, count: 2}
    - {fault: net-drop-response, target: n1, peers: n2, links: nodes, count: 2, then: silence}
    - {fault: net-drop-response, loss: 0.2, then: reset}
    - {fault: data-rollback, age: 1s}
    - {fault: io-error, error: ENOSPC, file: '*.aof', operation: write, count: 1, restart: false}
    - {fault: io-delay, delay: 10ms, file: '*.aof', operation: fsync, count: 5}
