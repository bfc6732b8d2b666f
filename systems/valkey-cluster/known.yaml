# SPDX-License-Identifier: Apache-2.0
# What Valkey and Redis Cluster document, as known findings (docs/FOUND.md).
- signature:
    - "set-full: lost"
    - "linearizable: *, stale read"
    - "linearizable: *, lost write"
    - "linearizable: *, lost update"
    - "linearizable: *, refused compare-and-set"
    - "linearizable: counter, counter too low"
    - stale_read
  faults: [[partition, network, pause, crash, power, disk]] # any cause of a failover
  link: https://valkey.io/topics/cluster-spec/
  note: replication is asynchronous, so a failover loses writes
- signature: ["unexpected_exit: server, exit status 1", availability, "availability: no-recovery"]
  faults: [power]
  link: https://valkey.io/topics/persistence/
  note: after a torn write the AOF needs valkey-check-aof. This also hides other failed starts
