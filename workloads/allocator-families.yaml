# SPDX-License-Identifier: Apache-2.0
# The workloads of the capability "allocator". 'defaults' are those of their parameters
# (replica/ALLOCATOR.md). A phase lasts for its 'ticks', and the first follows the last.

# Clients compete for a few resources: they reserve one or several, confirm,
# release, revoke, reclaim, read, and let leases expire.  On purpose they also
#
#  - send an operation again, at once and many seconds later: the answer must
#    be the recorded one, also from a primary that has restarted since;
#  - use an operation's id for other contents: operation_conflict;
#  - confirm and release with an epoch that is not the lease's, older or newer,
#    or as another holder: stale_epoch, holder_mismatch;
#  - read with claim "linearizable" wherever, so that a deposed primary is
#    asked too; only a primary may answer that;
#  - read behind a fence: with the position of their own last write.
#
# At the default 250 ms a tick the replica's dedupe window of 384 slots lasts
# at least 96 s, longer than any planned outage together with the retries after
# it.
reservation_contention:
  defaults: {resources: 8, ttl_min: 4, ttl_max: 40, tick_every: 3, duplicate_percent: 6, window_slots: 384}
  phases:
    - tick_spacing_ms: 250
      weights: {reserve: 24, reserve_bundle: 5, confirm: 14, release: 14, revoke: 4, reclaim: 6,
                read_resource: 9, read_lease: 8, read_elsewhere: 9, read_any: 4, read_fenced: 5, repeat: 10,
                reuse: 2, stale: 5, tick: 1}

# Mutations whose outcome clients often do not learn: they wait for an answer
# only briefly, so that each fault, and each slow moment, leaves attempts in
# doubt, and they retry until they know.  A third of what was answered is sent
# again at once, much more of it later, and some of it with other contents.
#
# Faults belong around the moment of commit: the shorter and the more frequent
# the better.
ambiguous_write_retry:
  defaults: {resources: 16, ttl_min: 8, ttl_max: 60, tick_every: 3, duplicate_percent: 33, window_slots: 384, attempt_timeout_ms: 400}
  phases:
    - tick_spacing_ms: 250
      weights: {reserve: 26, reserve_bundle: 8, confirm: 14, release: 16, revoke: 5, reclaim: 7, read_own: 6,
                read_resource: 4, repeat: 26, reuse: 6, stale: 2}

# Reads of every claim at every node while primaries come and go.  Half of the
# clients only read; they are handed the fences of those who write, as a reader
# is who was told "it is done".  Writers read their own writes, mostly at nodes
# that did not take them.
failover_read_fences:
  defaults: {resources: 12, ttl_min: 4, ttl_max: 40, tick_every: 3, duplicate_percent: 4, reader_percent: 50, stray_percent: 12, window_slots: 384}
  phases:
    - tick_spacing_ms: 250
      weights: {reserve: 16, reserve_bundle: 2, confirm: 8, release: 12, revoke: 2, reclaim: 3,
                read_resource: 6, read_lease: 6, read_elsewhere: 16, read_any: 6, read_fenced: 8,
                read_own: 20, read_handed: 16, repeat: 4}

# Leases that live for a second or two, on resources that others wait for: most
# expire, many of them during a failover, so that the first tick of the
# next one finds a crowd that is due.  Late expiry is legal, early is not.
#
# Three phases: leases are taken, time runs and they are read, holders come too
# late and confirm what may be gone.
expiration_and_recovery:
  defaults: {resources: 16, ttl_min: 1, ttl_max: 8, tick_every: 2, duplicate_percent: 5, stray_percent: 12, window_slots: 384}
  phases:
    - ticks: 12
      tick_spacing_ms: 250
      weights: {reserve: 50, reserve_bundle: 12, confirm: 4, read_lease: 12, read_elsewhere: 6, repeat: 8,
                tick: 4}
    - ticks: 16
      tick_spacing_ms: 200
      weights: {reserve: 16, read_lease: 30, read_resource: 16, read_own: 10, read_fenced: 6, tick: 12}
    - ticks: 12
      tick_spacing_ms: 250
      weights: {reserve: 20, confirm: 24, release: 20, revoke: 6, reclaim: 10, stale: 10, read_lease: 10,
                tick: 6}

# The life of leases that are taken away: bundles on few resources, revoked and
# reclaimed while their holders go on, with epochs that were good a moment ago.
# Several clients share a holder, so that one ends what another believes to
# hold.  Long leases: most end by command, not by time.
lease_safety:
  defaults: {resources: 9, holders: 3, ttl_min: 20, ttl_max: 80, tick_every: 3, duplicate_percent: 5, window_slots: 384}
  phases:
    - tick_spacing_ms: 250
      weights: {reserve: 8, reserve_bundle: 20, confirm: 20, release: 10, revoke: 16, reclaim: 16, stale: 20,
                read_lease: 8, read_resource: 6, read_elsewhere: 4, repeat: 8, reuse: 2}

# The dedupe table at its limits.  It is for a system whose table and window
# are small (the scenario gives it --max-operations and --retry-window, and
# 'window_slots' says what they come to):
#
#   fill     commands come faster than records retire: operation_table_full
#   conflict ids that are remembered come again, and with other contents
#   drain    time runs faster, records retire, commands are taken again, and
#            ids that are forgotten for certain name new operations
#
# Client 0 keeps the time and nothing else: a full table refuses no tick.
#
# The table should take half a window to fill: what was in doubt when it became
# full is taken again before its own window is over.
retry_pressure:
  defaults: {resources: 12, ttl_min: 2, ttl_max: 24, tick_every: 2, duplicate_percent: 10, window_slots: 64, give_up_ms: 8000}
  timekeeper: true
  phases:
    - ticks: 16
      tick_spacing_ms: 250
      weights: {reserve: 40, reserve_bundle: 6, confirm: 14, release: 24, read_lease: 4, repeat: 12}
    - ticks: 16
      tick_spacing_ms: 250
      weights: {reserve: 20, release: 10, repeat: 36, reuse: 30, stale: 4, read_resource: 6}
    - ticks: 64
      tick_spacing_ms: 100
      weights: {reserve: 20, confirm: 8, release: 16, revoke: 3, reclaim: 5, reuse_late: 24, read_lease: 8}
