# SPDX-License-Identifier: Apache-2.0
# A crash during a restart leaves a state from which the server cannot start.
id: state
provider: local
system: ./journal
workload: {name: register, clients: 1, rate: 40, keys: 1}
window: 30s
nemesis:
  start_after: 0s
  max_concurrent: 3
  budget: {nodes_down: all}
  faults:
    - {fault: kill, duration: 100ms, on: {event: ok, nth: 10}}
    - {fault: kill, duration: 100ms, label: last, on: {file: journal.*, operation: create, when: after}}
    - {fault: end-window, on: {fault: last, step: healed}}
