# SPDX-License-Identifier: Apache-2.0
description: >-
  Locks that clients hold for up to a minute, far longer than their leases last,
  and renew all the while.
workload:
  name: lease
  clients: 12
  keys: 6
  ttl_ms: 8000
  renew_ms: 200
  late_percent: 0
  work_ms: 60000
  attempt_timeout_ms: 60000
  give_up_ms: 60000
system: etcd
nodes: 3
nemeses:
  [long-pause, node-crash, node-cut, node-outages, node-clock, node-replace, rolling-restart,
   rolling-upgrade]
expect: linearizable # docs/FOUND.md
evidence: # a minute
  operations: 100
