# SPDX-License-Identifier: Apache-2.0
# The crash walk (docs/HUNT.md#crash-at-every-file-operation). Steps are entries of a schedule.
# {T: 6} is six failover times, as in presets.yaml. $a to $d are labels of one episode.

# A walk uses a fault if the system tolerates its class; in a hunt, if the hunt has its kind.
faults:
  kill: kill
  power-cut: power-cut
  pause: pause
  io-delay: slow-io
  net-drop: isolate
  member-replace: member-replace

# Parameters of a walk's workload. Overwrites would hide the loss of old data.
workloads:
  register: {cold_keys: 12, frozen_keys: 4}

schedule:
  start_after: 0s
  max_concurrent: 16
  optional: true
  budget: {nodes_down: all}
  share_nodes: [[net-drop, action, kill], [net-drop, action, power-cut]]

# The crashes of each round of a hunt; a run has the first. A kill leaves the same
# files before and after an fsync, and a power cut can lose most just before one.
rounds:
  - - {fault: kill, on: {operation: [create, mkdir, write, rename, link, unlink, rmdir, truncate, fallocate]}}
    - {fault: power-cut, policy: torn-tail, on: {operation: fsync, multi_sector: true}}
    - {fault: power-cut, policy: drop, on: {operation: fsync, not: (multi-sector)}}
  - - {fault: power-cut, policy: tear, on: {operation: [create, mkdir, write, rename, link, unlink, rmdir, truncate, fallocate]}}
    - {fault: kill, on: {operation: fsync}}
  - - {fault: kill, on: {operation: write, occurrence: 2}}
    - {fault: power-cut, policy: tear, on: {operation: fsync, occurrence: 2}}
  - - {fault: power-cut, policy: drop, target: all}
  - - {fault: kill, on: {operation: write, occurrence: 3}}
    - {fault: power-cut, policy: subset, on: {operation: fsync, occurrence: 3}}

# A crash at a point loses its operation. "Survived" needs the other outcome too, so each
# round also crashes when the operation is durable and not yet answered. It takes the
# first of these that the system tolerates: without power cuts, a write is durable.
after_commit:
  - {fault: power-cut, policy: drop, on: {operation: [fsync], when: after}}
  - {fault: kill, on: {operation: [write, rename], when: after}}

# In a hunt, this follows an episode that was interrupted, and has then run to its end.
aftermath: {fault: kill, target: all, duration: 10ms, on: {episode: aftermath, aftermath: $runs, limit: $limit}}
# If each crash gets an aftermath, these replace those of the round. What is left behind changes
# with the names of files, and a crash at each write and fsync would take several times as long.
interruption: {fault: kill, on: {operation: [create, mkdir, rename, link, unlink, rmdir, truncate]}}

# Cheap ones first. One with 'lengths' or 'actions' is an episode for each of them. A
# length counts acknowledged operations, and adds 10 ms for each to $patience. One
# with 'follow_up' goes on after the crash, so no other episode covers its points.
# 'only' limits one to the live walk, or to the recordings for state sweeps. One with
# 'each_knob' is recorded with one small knob value at a time, since one can mask another.
# One with 'maintains' rewrites files, so each of its crashes gets an aftermath in one pass.
# One with 'idle' needs no crash point, so it is a directed trial too.
episodes:
  first-start:
    opt_in: true
    steps: [{fault: load, rate: max, duration: 100ms, on: {episode: $episode}}]
  # After a slow fsync, a backup writes one large batch, which can span several files. It
  # keeps its heartbeats, unlike in a pause. A crash at the first operation would hide the rest.
  # It precedes the restart, since every sweep crashes recoveries anyway.
  stall:
    only: recorded
    each_knob: true
    min_nodes: 3
    steps: [{fault: io-delay, operation: fsync, target: one-backup, duration: {T: 3}, until: {event: ok, nth: 60}, on: {episode: $episode, repeats: 3}}]
  # The peers restart while a node is away, and forget the backlog that they kept in memory
  # for it. So it needs a state transfer after few operations.
  lost-backlog:
    only: recorded
    min_nodes: 3
    steps:
      - {fault: kill, label: $a, target: one-backup, duration: {T: 16}, until: [{fault: $b, step: proved_healed}, {event: ok, nth: 5}], on: {episode: $episode}}
      - {fault: kill, label: $b, target: others, duration: 10ms, on: {fault: $a, after: {T: 4}}}
  restart:
    steps: [{fault: kill, duration: 10ms, on: {episode: $episode}}]
  short-absence:
    min_nodes: 3
    steps: [{fault: kill, duration: {T: 4}, until: {event: ok, nth: 20}, on: {episode: $episode}}]
  # The deposed primary returns with a log suffix to truncate, if a write reached it in time.
  election:
    min_nodes: 3
    steps:
      - {fault: net-drop, target: primary, duration: {T: 6}, until: [{status: primary, node: others}, {event: ok, nth: 5}], on: {episode: $episode, crash: all, repeats: 3}}
  # A catch-up without a restart.
  partition:
    min_nodes: 2
    steps: [{fault: net-drop, duration: {T: 2}, on: {episode: $episode}}]
  # Right after an acknowledgement, which may have come before its fsync.
  power-loss:
    only: live
    steps:
      - {fault: load, label: $a, rate: usual, duration: {T: 2}, until: {event: ok, nth: 5}, on: {episode: $episode, crash: all, repeats: 4}}
      - {fault: power-cut, target: all, policy: drop, duration: 10ms, on: {fault: $a, step: healed}}
  # A backup catches up in the only quorum and crashes once. The primary goes, and
  # the backup forms the only quorum with the node that was away meanwhile.
  handover:
    follow_up: true
    min_nodes: 3
    max_nodes: 3
    steps:
      - {fault: kill, label: $a, target: one-backup, duration: {T: 6}, until: {fault: $b}, on: {episode: $episode, crashes: 1}}
      - {fault: kill, label: $b, target: one-backup, duration: {T: 5}, until: {fault: crash, step: proved}, on: [{fault: $a}, {event: ok, nth: 20}]}
      - {fault: kill, duration: {T: 6}, until: [{status: primary}, {event: ok, nth: 10}], on: [{fault: $b}, {fault: crash, step: journalled}]}
  # Snapshots, new segments and compactions, with uncommitted entries in the log. The
  # warm-up completes a cycle: early crashes would keep the old log from being deleted.
  roll-over:
    maintains: true
    lengths: [1000]
    steps:
      - {fault: load, rate: max, duration: $patience, until: {event: ok, nth: $length}, on: {episode: $episode, crash: all, warm_up: 1, renames_first: $crashes}}
  # The node falls behind the log that its peers keep, and needs a state transfer.
  long-absence:
    maintains: true
    min_nodes: 3
    lengths: [500, 8000]
    further_lengths: [32000]
    steps:
      - {fault: kill, label: $a, duration: $patience, until: {event: ok, nth: $length}, on: {episode: $episode}}
      - {fault: load, rate: max, duration: $patience, until: {fault: $a, step: healed}, on: {fault: $a}}
  action:
    maintains: true
    actions: true
    steps: [{fault: action, name: $action, target: $target, duration: 1ms, on: {episode: $episode, crash: all, renames_first: $crashes}}]
  # No later write flushes what the action left behind. If the workload deletes, the
  # last write is a tombstone, unless one overtakes it. So it waits out the burst after a
  # restart, and a hunt has one client.
  idle-action:
    idle: true
    actions: true
    workload: {clients: 1, rate: 40, reader_percent: 0, impatient_percent: 0, weights: {read: 20, write: 60, delete: 20}}
    steps:
      - {fault: load, label: $a, rate: usual, duration: {T: 6}, until: [{event: ok, after: 300ms}, {event: ok, function: $delete}], on: {episode: $episode, crash: all, repeats: 6}}
      - {fault: load, label: $b, rate: none, duration: {T: 4}, until: {fault: $c, step: proved_healed}, on: {fault: $a, step: healed}}
      - {fault: action, label: $d, name: $action, target: $target, duration: 1ms, on: {fault: $b, after: 100ms}}
      - {fault: kill, label: $c, target: all, duration: 10ms, on: {fault: $d, step: proved, after: 20ms}}
  # The new member is in its first start, so only its peers crash.
  member-change:
    only: live
    min_nodes: 3
    steps: [{fault: member-replace, duration: {T: 1}, on: {episode: $episode, crash: others}}]
  # As long-absence, but a living process with its open clients gets the state transfer. A crash
  # would end that process, so a hunt runs these apart from its walk. 'absence' is their kind.
  # The heavy load ends before the node returns: a second snapshot would repair what the first did.
  long-partition:
    opt_in: true
    absence: isolate
    min_nodes: 3
    lengths: [500, 8000]
    steps:
      - {fault: net-drop, label: $a, duration: $patience, until: {fault: $b, step: healed, after: {T: 1}}, on: {episode: $episode}}
      - {fault: load, label: $b, rate: max, duration: $patience, until: {event: ok, nth: $length}, on: {fault: $a}}
      - {fault: load, rate: usual, duration: {T: 3}, on: {fault: $a, step: proved_healed}}
  long-pause:
    opt_in: true
    absence: pause
    min_nodes: 3
    lengths: [500, 8000]
    steps:
      - {fault: pause, label: $a, duration: $patience, until: {fault: $b, step: healed, after: {T: 1}}, on: {episode: $episode}}
      - {fault: load, label: $b, rate: max, duration: $patience, until: {event: ok, nth: $length}, on: {fault: $a}}
      - {fault: load, rate: usual, duration: {T: 3}, on: {fault: $a, step: proved_healed}}
