# SPDX-License-Identifier: Apache-2.0
# Each failure has exactly one outcome that is expected of the reference replica
# (replica/README.md, "The failure matrix").  'fault' is the one whose time, or whose
# nodes, are looked at; the scenario failures-ID makes it happen.
failures:
  primary_crash_before_quorum:
    failure: The primary ends when its entries are durable with itself only.
    about: service
    fault: crash-point
    expected: continues
  primary_crash_after_quorum:
    failure: The primary ends when a command is committed, before it is executed.
    about: service
    fault: crash-point
    expected: continues
  primary_crash_before_reply:
    failure: The primary ends when a command is executed, before its answer.
    about: service
    fault: crash-point
    expected: continues
  primary_crash_after_reply:
    failure: The primary ends right after an answer.
    about: service
    fault: crash-point
    expected: continues
  backup_crash_during_catch_up:
    failure: A backup that has fallen behind is killed while it catches up.
    about: node
    fault: kill
    expected: recovers_by_suffix
  minority_partition:
    failure: Less than half of the replicas are cut off.
    about: service
    fault: partition
    expected: continues
  majority_partition:
    failure: So many replicas are cut off that none is left in a majority.
    about: service
    fault: partition
    expected: fails_closed
  full_split:
    failure: No replica reaches any other.
    about: service
    fault: partition
    expected: fails_closed
  interrupted_snapshot_transfer:
    failure: The giver of a snapshot ends in the middle of it.
    about: node
    fault: kill
    expected: recovers_by_snapshot
  corrupted_log:
    failure: Bits of a replica's log are flipped.
    about: node
    fault: file-flip
    expected: refuses_to_start
  corrupted_snapshot:
    failure: Bits of a replica's snapshot are flipped.
    about: node
    fault: file-flip
    expected: refuses_to_start
  corrupted_metadata:
    failure: Bits of a replica's metadata are flipped.
    about: node
    fault: file-flip
    expected: refuses_to_start
  truncated_log:
    failure: A replica's log is cut short of what it has acknowledged.
    about: node
    fault: file-truncate
    expected: refuses_to_start
  disk_full:
    failure: The primary's disk has no room left.
    about: service
    fault: disk-fill
    expected: continues
  clock_jump:
    failure: The wall clocks of all replicas jump.
    about: service
    fault: clock-bump
    expected: continues
  power_cut_of_all:
    failure: All replicas lose their power at one moment.
    about: service
    fault: power-cut
    expected: fails_closed
