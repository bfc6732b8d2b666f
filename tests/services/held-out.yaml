# SPDX-License-Identifier: Apache-2.0
# The held-out bugs, in the format of bugs.yaml. Do not tune Ordeal to them (README.md).

durability:
  wal-rename-not-synced:
    does: The directory is not flushed for a new WAL, so a power cut before the next vote can restore the old one.
    report: https://github.com/etcd-io/etcd/issues/6368
    workload: set
    breaks: durability
    always: false
    power: true
  wal-unlinked:
    does: After a compaction, records are written and flushed to the old, unlinked WAL.
    report: https://github.com/Basekick-Labs/arc/pull/595
    workload: counter
    breaks: durability
    always: true

retries:
  keys-evicted:
    does: Only the latest 100 keys are kept, so a late retry is executed again.
    report: https://github.com/apache/ratis/pull/915
    workload: counter
    breaks: duplicate_execution
    always: true
  replay-loses-status:
    does: A stored response is replayed without its status, so the retry of a failed comparison reports success.
    report: https://github.com/novuhq/novu/pull/12451
    workload: register
    breaks: compare_and_set
    always: true

allocation:
  ttl-on-wall-clock:
    does: A forward jump of the leader's clock expires the unconfirmed reservations of that moment.
    report: https://github.com/etcd-io/etcd/issues/6700
    workload: reservations
    breaks: double_allocation
    always: false
  id-range-uncommitted:
    does: A leader serves ids from a range before its claim commits, so its successor can serve them again.
    report: https://github.com/apache/ozone/pull/5018
    workload: unique_ids
    breaks: unique_ids
    always: false
    system: {remembers: null, protocol: {headers: null, reused: null}}

reads:
  cache-fill-race:
    does: A read caches the old value after a concurrent write has invalidated the key.
    report: https://github.com/near/nearcore/pull/14987
    workload: register
    breaks: stale_read
    always: true

failover:
  snapshot-not-loaded:
    does: A follower stores a received snapshot and keeps its old state, which it serves if it leads.
    report: https://github.com/apache/celeborn/pull/2547
    workload: set
    breaks: lost_write
    always: false

recovery:
  deletes-not-replayed:
    does: Recovery skips deletes, so a key returns if a delete in the WAL was its last write.
    report: https://github.com/input-output-hk/iodb/issues/17
    workload: register
    breaks: durability
    always: false

isolation:
  abort-keeps-writes:
    does: A transaction that aborts on a conflict leaves its earlier writes visible, which allows G1a.
    report: https://github.com/tursodatabase/turso/issues/5424
    workload: append
    breaks: isolation
    always: true
