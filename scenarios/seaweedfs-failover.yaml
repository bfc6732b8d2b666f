# SPDX-License-Identifier: Apache-2.0
id: seaweedfs-failover
description: >-
  The leading master is killed.  The volume servers and the filer keep running,
  and files stay linearizable.
system: seaweedfs
workload:
  name: register
  clients: 6
  rate: 20
  reader_percent: 34
  weights: {read: 50, write: 40, delete: 10}
nemesis:
  faults:
    - fault: kill
      target: primary of master
      at: 5s
      duration: 10s
window: 40s # writes resume some 17 s after the kill
evidence:
  operations: 100
  faults: 1
  leader_changes: 1
