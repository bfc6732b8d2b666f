# SPDX-License-Identifier: Apache-2.0
id: found
description: >-
  What these scenarios find in systems that others wrote (docs/FOUND.md).  Each
  row passes when its violation is found, and nothing else.
runs:
  - scenario: lock-control
    window: 30s
    failure_rate: {failed: 10, runs: 10}
  - scenario: unfenced_register-control
    window: 30s
    failure_rate: {failed: 10, runs: 10}
  # etcd revokes 16 leases at a time. With more, a deposed leader need not win a
  # race: it forwards the rest to its successor.
  - may: [lost_lease]
    scenario:
      id: lease-long-pause
      system: etcd
      nodes: 3
      workload: {name: lease, clients: 48, keys: 24, ttl_ms: 8000, renew_ms: 1000,
                 work_ms: 60000, attempt_timeout_ms: 60000, give_up_ms: 60000}
      nemesis: long-pause
      window: 110s
      expect: linearizable
    failure_rate: {failed: 8, runs: 10}
  - scenario: whole_lists-control
    window: 30s
    failure_rate: {failed: 10, runs: 10}
  - scenario: redis-failover
    window: 50s
    failure_rate: {failed: 9, runs: 10}
  - scenario: zookeeper-plain-reads
    may: [fatal_log] # ZOOKEEPER-4409
    failure_rate: {failed: 10, runs: 10}
  - scenario: zookeeper-deposed-leader
    may: [fatal_log] # ZOOKEEPER-4409
    failure_rate: {failed: 3, runs: 3}
  - scenario: zookeeper-dirty-snapshot
    may: [stale_read, set-full, fatal_log] # clients see it, too; ZOOKEEPER-4409
    failure_rate: {failed: 3, runs: 3}
  - scenario: zookeeper-log-gap # no public report found
    may: [stale_read, set-full, fatal_log]
    failure_rate: {failed: 4, runs: 4}
  - scenario: zookeeper-empty-log # no public report found
    may: [availability, fatal_log] # the server stays down
    blocking: false # shown on 3.9.6, which Debian 12 does not have
  - scenario: rabbitmq-mirrored-partition
    failure_rate: {failed: 10, runs: 10}
  - scenario: patroni-failover
    failure_rate: {failed: 10, runs: 10}
  - scenario: patroni-pause
    failure_rate: {failed: 9, runs: 10}
  - scenario: galera-stale-reads
    failure_rate: {failed: 10, runs: 10}
  - scenario: nats-compare-and-set
    failure_rate: {failed: 10, runs: 10}
  - scenario: nats-partition
    # Reads lack the lost messages, and their sequence numbers are used again.
    may: [stale_read, position_conflict]
    failure_rate: {failed: 10, runs: 10}
  - scenario: nats-power-cut
    may: [position_conflict]
    failure_rate: {failed: 10, runs: 10}
  - scenario: nats-twice # no public report found
    blocking: false # the old leader must win an election, as with 3 seeds in 4
  - scenario: ovsdb-twice # no public report found
    failure_rate: {failed: 10, runs: 10}
  - scenario: minio-pause # no public report found
    needs: minio # Debian has no MinIO
    blocking: false
  - scenario: minio-stale-listing # no public report found
    needs: minio
    may: [set-full] # objects that only its own drive has come and go
    blocking: false
  - scenario: mongodb-failover
    needs: mongod # Debian has no MongoDB
    blocking: false
  - scenario: mongodb-empty-journal # no public report found
    needs: mongod
    may: [availability] # the server stays down
    blocking: false
  - scenario: valkey-failover
    needs: valkey-server # Debian 12 has no Valkey
    blocking: false
  - scenario: valkey-slot-migration # no public report found
    needs: valkey-server # 9.1.0, which Debian does not have
    may: [availability, set-full] # the server stays down, and its replica takes over
    blocking: false
