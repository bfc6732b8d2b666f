# SPDX-License-Identifier: Apache-2.0
# A power cut at a file operation.
id: disks
provider: local
system: ./faulty
disk_model: posix
workload: {name: register, clients: 1, rate: 10, keys: 1}
window: 3s
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults: [{fault: power-cut, target: event, duration: 100ms, on: {file: wal, operation: fsync, nth: 3}}]
