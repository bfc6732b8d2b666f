# SPDX-License-Identifier: Apache-2.0
description: >-
  Ids that are asked for at every node.
workload:
  name: unique_ids
  clients: 8
  rate: 40
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, node-crash, node-cut, node-outages, node-clock,
   node-replace, rolling-restart, rolling-upgrade]
evidence: # a minute
  operations: 100 # a member that is cut off costs each client its patience
