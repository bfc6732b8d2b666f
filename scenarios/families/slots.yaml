# SPDX-License-Identifier: Apache-2.0
description: >-
  Slots that clients ask for at every node, keep for a while and give back.
workload:
  name: slots
  clients: 8
  rate: 40
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, node-crash, node-cut, node-outages, node-clock,
   node-replace, rolling-restart, rolling-upgrade]
evidence: # a minute
  operations: 100 # a member that is cut off costs each client its patience
