# SPDX-License-Identifier: Apache-2.0
description: >-
  Keys of a key-value store, read, written, compared and set at every node.
workload:
  name: register
  clients: 8
  rate: 40
  reader_percent: 25
  impatient_percent: 25
# Clients of the listed scenarios may serve only the keys 0 to 7.
listed_workload: {cold_keys: 0}
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, power-cut, clock, node-crash, node-cut, node-clock,
   node-outages, rolling-restart, member-replace, upgrade, long-partition, failovers, each-kind,
   node-replace, rolling-upgrade]
evidence: # a minute
  operations: 100 # a member that is cut off costs each client its patience
# etcd elects a new leader after 2.5 s, and emulated machines take as long to
# start a member again.
evidence_under:
  crash-restart:
    faults: 3
    primary_hits: 2
    unknown_attempts: 4
    leader_changes: 2
  power-cut:
    operations: 60
    faults: 1
    unknown_attempts: 4
    leader_changes: 1
