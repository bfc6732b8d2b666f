# SPDX-License-Identifier: Apache-2.0
id: etcd-kv
description: >-
  The keys of etcd, read, written, compared and set at every node, are
  linearizable whatever fails.
system: etcd
workload:
  name: register
  keys: 8
  clients: 8
  rate: 10
nodes: 3
nemesis: outages
window: 45s
evidence:
  operations: 60
  faults: 4
  primary_hits: 3
