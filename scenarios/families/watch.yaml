# SPDX-License-Identifier: Apache-2.0
description: >-
  Keys that are written and watched at every node.
workload:
  name: watch
  clients: 8
  rate: 40
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, node-crash, node-cut, node-outages, node-clock,
   node-replace, rolling-restart, rolling-upgrade]
evidence: # a minute
  operations: 100 # a member that is cut off costs each client its patience
