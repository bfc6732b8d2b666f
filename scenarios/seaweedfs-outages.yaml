# SPDX-License-Identifier: Apache-2.0
id: seaweedfs-outages
description: >-
  Each role of SeaweedFS has an outage, one after the other.  Files stay
  linearizable.
system: seaweedfs
workload:
  name: register
  clients: 6
  rate: 20
  reader_percent: 34
  weights: {read: 50, write: 40, delete: 10}
nemesis:
  faults:
    - {fault: kill, target: one of volume, at: 4s, duration: 3s}
    - {fault: partition, target: one of volume, at: 16s, duration: 4s}
    - {fault: kill, target: filer, at: 26s, duration: 1s}
    - {fault: partition, target: primary of master, at: 38s, duration: 7s}
window: 65s
evidence:
  operations: 100
  faults: 4
