# SPDX-License-Identifier: Apache-2.0
description: >-
  Concurrent clients on a hot resource set.
workload:
  name: reservation_contention
  clients: 8
  rate: 100
nodes: 3
nemeses: [control, crash-restart, partition-heal, fabric-partition, power-cut, clock,
          corrupted-frames, disks-and-files, machines, machine-kill, machine-reset]
evidence: # a minute
  operations: 600 # a tenth of what is offered
