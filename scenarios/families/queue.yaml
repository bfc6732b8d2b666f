# SPDX-License-Identifier: Apache-2.0
description: >-
  A queue that is filled and emptied at every node.
workload:
  name: queue
  clients: 8
  rate: 40
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, clock, node-crash, node-cut, node-clock,
   node-outages, node-replace, rolling-restart, rolling-upgrade]
evidence: # a minute
  operations: 100 # a member that is cut off costs each client its patience
# What fails while such an operation is prepared certainly did not happen.
evidence_under:
  crash-restart:
    unknown_attempts: 0
  node-crash:
    faults: 1 # RabbitMQ needs half a minute to start
  node-cut:
    faults: 1
