# SPDX-License-Identifier: Apache-2.0
# The scenario of the deterministic run.
id: exact
provider: deterministic
workload: {name: quota, clients: 2, rate: 100}
window: 3s
nemesis:
  start_after: 0s
  faults: [{fault: kill, target: one-backup, at: 300ms, duration: 100ms}]
