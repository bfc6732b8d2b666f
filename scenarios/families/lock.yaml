# SPDX-License-Identifier: Apache-2.0
description: >-
  A lock that clients wait for, hold for up to a second and release.
workload:
  name: lock
  clients: 12
system: etcd
nodes: 3
nemeses:
  [control, partition-heal, node-crash, node-cut, node-outages, node-clock, node-replace,
   rolling-restart, rolling-upgrade]
# A lease that is not renewed while its owner waits is no lock (docs/FOUND.md): of
# twelve, some wait for longer than the four seconds of a lease.
expect: linearizable
evidence: # a minute
  operations: 60
