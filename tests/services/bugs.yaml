# SPDX-License-Identifier: Apache-2.0
# The bugs of the service, by area. README.md describes the keys, and how to add a bug.

durability:
  wal-not-synced:
    does: The WAL is written and never flushed.
    report: https://github.com/nats-io/nats-server/issues/7564
    workload: register
    breaks: durability
    always: true
    needs: power cuts
  fsync-each-second:
    does: The WAL is flushed at most once a second.
    report: https://github.com/sebadob/hiqlite/pull/361
    workload: set
    breaks: durability
    always: true
    needs: power cuts
  follower-not-synced:
    does: Followers acknowledge entries that they have not flushed.
    report: https://github.com/yugabyte/yugabyte-db/issues/32875
    workload: set
    breaks: durability
    always: false
    needs: power cuts
  ack-before-write:
    does: A batch is acknowledged before it is written, along with the next one.
    report: https://github.com/etcd-io/etcd/issues/14370
    workload: register
    breaks: durability
    always: true
    needs: restarts
  memory-only:
    does: A restarted node has no state.
    report: https://github.com/KanishJebaMathewM/Truxify/issues/13974
    workload: counter
    breaks: durability
    always: true
    needs: restarts
  snapshot-not-synced:
    does: A snapshot is renamed into place without a flush.
    report: https://github.com/ArcadeData/arcadedb/issues/4830
    workload: set
    breaks: durability
    always: false
    needs: power cuts
  wal-trimmed-first:
    does: The WAL is trimmed before the snapshot is durable.
    report: https://github.com/google/leveldb/issues/195
    workload: set
    breaks: durability
    always: false
    needs: restarts

retries:
  keys-ignored:
    does: A retry is executed again, and can overwrite newer data.
    report: https://github.com/yugabyte/yugabyte-db/issues/399
    workload: register
    breaks: duplicate_execution
    always: true
  key-check-race:
    does: Concurrent requests with one key both find it unused.
    report: https://github.com/square1-io/laravel-idempotency/issues/1
    workload: counter
    breaks: duplicate_execution
    always: true
  key-after-effect:
    does: The key is stored in a second commit, which a crash can prevent.
    report: https://github.com/ikyriak/IdempotentAPI/issues/57
    workload: counter
    breaks: duplicate_execution
    always: false
  key-before-effect:
    does: A leader remembers the key of a write that failed, and drops its retry when it leads again.
    report: https://github.com/apache/pulsar/issues/5218
    workload: set
    breaks: lost_write
    always: false
  keys-not-in-snapshot:
    does: A snapshot restores the data without the idempotency keys.
    report: https://github.com/openstack-experimental/keystone/issues/1293
    workload: unique_ids
    breaks: duplicate_execution
    always: true
  keys-not-replayed:
    does: Recovery does not rebuild the keys of the entries in the WAL.
    report: https://github.com/apache/pulsar/issues/25954
    workload: counter
    breaks: duplicate_execution
    always: true
    needs: restarts
  pending-retry-acked:
    does: A retry is acknowledged while the first attempt is not yet replicated.
    report: https://github.com/kurrent-io/KurrentDB/pull/1915
    workload: set
    breaks: lost_write
    always: true
    needs: partitions
  reused-key-accepted:
    does: A key with other arguments gets the first response.
    report: https://github.com/fossasia/eventyay/issues/602
    needs: reused keys
    workload: register
    breaks: duplicate_execution
    always: true

allocation:
  slot-race:
    does: Concurrent requests choose the same free slot.
    report: https://github.com/k8snetworkplumbingwg/whereabouts/issues/110
    workload: slots
    breaks: double_allocation
    always: true
  reserve-race:
    does: Concurrent requests both find a resource free.
    report: https://github.com/rustfs/rustfs/issues/1659
    workload: reservations
    breaks: double_allocation
    always: true
  slots-reset-by-election:
    does: A new leader starts with an empty allocator.
    report: https://github.com/moby/moby/issues/33795
    workload: slots
    breaks: double_allocation
    always: true
  slots-not-in-snapshot:
    does: A restart forgets older allocations.
    report: https://github.com/weaveworks/weave/issues/678
    workload: slots
    breaks: double_allocation
    always: true
    needs: restarts
  full-pool-grants:
    does: A search that finds no free slot returns the last one.
    report: https://github.com/moby/libnetwork/pull/2106
    workload: slots
    breaks: double_allocation
    always: true
  free-dropped:
    does: A release that finds no leader is acknowledged and never retried.
    report: https://github.com/neondatabase/autoscaling/issues/1281
    workload: slots
    breaks: pool_leak
    always: true
  release-unchecked:
    does: A holder whose reservation has expired releases that of its successor.
    report: https://github.com/twentyhq/twenty/issues/25661
    workload: reservations
    breaks: double_allocation
    always: true
  confirm-unchecked:
    does: A confirmation succeeds after the reservation has expired.
    report: https://github.com/etcd-io/etcd/issues/11456
    workload: reservations
    breaks: double_allocation
    always: true
  election-expires-all:
    does: A new leader expires all unconfirmed reservations.
    report: https://github.com/etcd-io/etcd/issues/2660
    workload: reservations
    breaks: double_allocation
    always: true
  ids-reset-by-election:
    does: Ids start from the beginning after a failover.
    report: https://github.com/alibaba/GraphScope/issues/3702
    workload: unique_ids
    breaks: unique_ids
    always: true
  ids-from-clock:
    does: Ids are milliseconds, and follow the clock when it moves back.
    report: https://github.com/twitter-archive/snowflake/issues/6
    workload: unique_ids
    breaks: unique_ids
    always: false

reads:
  deposed-leader-reads:
    does: A node that believes it leads answers reads without a quorum.
    report: https://github.com/etcd-io/etcd/issues/741
    workload: register
    breaks: stale_read
    always: true
    needs: partitions
  follower-reads:
    does: Any replica answers reads from its own state.
    report: https://aphyr.com/posts/331-jepsen-voltdb-6-3
    workload: register
    breaks: stale_read
    always: true
  reads-before-first-commit:
    does: A new leader answers reads before it knows the commit index.
    report: https://github.com/RedisLabs/redisraft/pull/22
    workload: register
    breaks: stale_read
    always: false
  reads-during-recovery:
    does: A restarted node answers reads before it has applied its WAL.
    report: https://github.com/etcd-io/etcd/issues/3879
    workload: register
    breaks: stale_read
    always: true
    needs: restarts
  lease-too-long:
    does: The leader's read lease outlasts the election timeout.
    report: https://github.com/sofastack/sofa-jraft/pull/34
    workload: register
    breaks: stale_read
    always: true
    needs: partitions
  lease-in-ticks:
    does: The read lease counts heartbeats, so it survives a pause.
    report: https://github.com/tikv/tikv/issues/964
    workload: register
    breaks: stale_read
    always: false
  absence-cached:
    does: The absence of a key is cached, and no write invalidates that.
    report: https://github.com/hashicorp/vault/issues/18251
    workload: register
    breaks: stale_read
    always: true
  cache-outlives-term:
    does: A leader that is elected again still has its old read cache.
    report: https://github.com/vesoft-inc/nebula-storage/issues/530
    workload: register
    breaks: stale_read
    always: false
  dirty-reads:
    does: A leader with uncommitted writes answers reads from them.
    report: https://github.com/elastic/elasticsearch/issues/20031
    workload: register
    breaks: stale_read
    always: true

failover:
  ack-before-replication:
    does: The leader acknowledges writes that only it has.
    report: https://github.com/elastic/elasticsearch/issues/7572
    workload: set
    breaks: lost_write
    always: true
  followers-do-not-apply:
    does: Followers store entries and never apply them.
    report: https://github.com/RedisLabs/redisraft/issues/14
    workload: register
    breaks: lost_write
    always: true
  stale-log-elected:
    does: A candidate gets votes although its log lacks committed entries.
    report: https://github.com/markwylde/liferaft/issues/8
    workload: set
    breaks: lost_write
    always: false
  vote-forgotten:
    does: A candidate that finds a leader forgets its vote.
    report: https://github.com/ktoso/akka-raft/issues/56
    workload: register
    breaks: split_brain
    always: false
  obsolete-entries-applied:
    does: A follower accepts the commit index for entries that it has not compared.
    report: https://github.com/rabbitmq/ra/pull/508
    workload: set
    breaks: lost_write
    always: false
  ack-by-index:
    does: A deposed leader acknowledges a write when another entry commits at its index.
    report: https://github.com/redpanda-data/redpanda/pull/3003
    workload: set
    breaks: lost_write
    always: false
  false-failure:
    does: A deposed leader reports a definite failure for writes that may still commit.
    report: https://github.com/RedisLabs/redisraft/issues/23
    workload: append
    breaks: isolation
    always: false
    system: {remembers: null, protocol: {headers: null, reused: null}}

recovery:
  torn-tail-fatal:
    does: A torn last record keeps the node from starting.
    report: https://github.com/amelielabs/amelie/issues/58
    workload: append
    breaks: crash
    always: false
    needs: restarts
  append-after-torn-tail:
    does: New records follow a torn one, so the next recovery loses them.
    report: https://github.com/pmcfadin/cqlite/issues/1390
    workload: append
    breaks: durability
    always: false
    needs: power cuts
  snapshot-in-place:
    does: A crash during a snapshot leaves a file with which the node cannot start.
    report: https://github.com/RedisLabs/redisraft/issues/654
    workload: register
    breaks: crash
    always: false
    needs: restarts
  replayed-twice:
    does: Recovery applies entries that the state already has.
    report: https://github.com/ArcadeData/arcadedb/issues/7126
    workload: counter
    breaks: duplicate_execution
    always: true
    needs: restarts
  replay-skips-entry:
    does: The stored applied index is one ahead of the state.
    report: https://github.com/etcd-io/etcd/pull/6248
    workload: set
    breaks: durability
    always: true
    needs: restarts
  snapshot-hides-wal:
    does: Loading the snapshot discards the entries after it.
    report: https://github.com/etcd-io/etcd/issues/9263
    workload: register
    breaks: durability
    always: true
    needs: restarts
  snapshot-merged:
    does: A received snapshot is merged into the state, so deleted keys return if that node leads.
    report: https://github.com/jgroups-extras/jgroups-raft/issues/301
    workload: register
    breaks: lost_write
    always: false

isolation:
  cas-race:
    does: The comparison and the write are not atomic.
    report: https://github.com/versity/versitygw/pull/2288
    workload: register
    breaks: compare_and_set
    always: true
  cas-unconditional:
    does: The condition is ignored.
    report: https://github.com/pithings/mountx/issues/19
    workload: register
    breaks: compare_and_set
    always: true
  lost-update:
    does: A transaction writes on top of its snapshot despite a conflict.
    report: https://jepsen.io/analyses/tidb-2.1.7
    workload: append
    breaks: isolation
    always: true
  write-skew:
    does: Only write-write conflicts abort a transaction, which allows G2-item.
    report: https://jepsen.io/blog/2023-12-19-mysql-8.0.34
    workload: append
    breaks: isolation
    always: true
  own-writes-unseen:
    does: A transaction lacks internal consistency, since it does not read its own writes.
    report: https://jepsen.io/blog/2023-12-19-mysql-8.0.34
    workload: append
    breaks: isolation
    always: true
  read-skew:
    does: A read sees some accounts before a commit, and the others after it.
    report: https://jepsen.io/analyses/tidb-2.1.7
    workload: bank
    breaks: isolation
    always: true
  transfer-race:
    does: Concurrent transfers overwrite each other's balances.
    report: https://jepsen.io/analyses/tidb-2.1.7
    workload: bank
    breaks: isolation
    always: true
  transfer-in-two-commits:
    does: The debit becomes visible before the credit.
    report: https://jepsen.io/blog/2023-12-19-mysql-8.0.34
    workload: bank
    breaks: isolation
    always: true

rare-operations:
  note-not-logged:
    does: The replay of the WAL skips notes.
    report: https://github.com/input-output-hk/iodb/issues/17
    workload: api
    breaks: api_durability
    always: false
    needs: restarts
  untag-not-logged:
    does: The replay of the WAL skips the removal of a tag.
    report: https://github.com/input-output-hk/iodb/issues/17
    workload: api
    breaks: api_durability
    always: false
    needs: restarts
  limit-not-logged:
    does: The replay of the WAL drops one optional setting of an update.
    report: https://github.com/input-output-hk/iodb/issues/17
    workload: api
    breaks: api_durability
    always: false
    needs: restarts
  archive-not-replicated:
    does: Followers do not archive.
    report: https://github.com/etcd-io/etcd/issues/18667
    workload: api
    breaks: api_replicas
    always: true
  colour-not-replicated:
    does: Followers drop one optional setting of an update.
    report: https://github.com/etcd-io/etcd/issues/18667
    workload: api
    breaks: api_replicas
    always: true
  removal-not-replicated:
    does: Followers keep a removed item.
    report: https://github.com/etcd-io/etcd/issues/18667
    workload: api
    breaks: api_replicas
    always: true
  tags-not-in-snapshot:
    does: A snapshot lacks the tags.
    report: https://github.com/weaveworks/weave/issues/678
    workload: api
    breaks: api_durability
    always: true
    needs: restarts
  archive-not-in-snapshot:
    does: A snapshot lacks the flag of an archived item.
    report: https://github.com/weaveworks/weave/issues/678
    workload: api
    breaks: api_durability
    always: true
    needs: restarts
  restock-not-deduplicated:
    does: A restock ignores its idempotency key.
    report: https://github.com/yugabyte/yugabyte-db/issues/399
    workload: api
    breaks: api_retries
    always: true
  copy-not-deduplicated:
    does: A copy ignores its idempotency key.
    report: https://github.com/yugabyte/yugabyte-db/issues/399
    workload: api
    breaks: api_retries
    always: true
