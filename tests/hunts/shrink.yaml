# SPDX-License-Identifier: Apache-2.0
id: no-fault-needed
description: A fault, and a planted bug that shows without it (double-allocation).
workload: {name: reservation_contention, clients: 4, rate: 200}
window: 4s
nemesis:
  faults:
    - {fault: kill, target: primary, at: 500ms, duration: 200ms}
