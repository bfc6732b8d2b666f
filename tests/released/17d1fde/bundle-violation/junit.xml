<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="28" failures="4" errors="0" skipped="0" time="10.191">
  <testsuite name="reservation_contention-control" tests="28" failures="4" errors="0" skipped="0" time="10.191" timestamp="2026-12-26T13:13:43">
    <properties>
      <property name="status" value="violation"/>
      <property name="run" value="20261226T131343Z-bac7"/>
      <property name="seed" value="12"/>
      <property name="system" value="replica"/>
      <property name="workload" value="reservation_contention"/>
      <property name="provider" value="local"/>
      <property name="bug" value="double-allocation"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="reservation_contention-control.run" name="run" time="10.191"/>
    <testcase classname="reservation_contention-control.checkers" name="duplicate_execution" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="double_allocation" time="0.000">
      <failure type="violation" message="resource 8 was reserved by reserve 4af06f29beaee8406cf3364cf9c34905 (client 3, n2, events 619 to 620) at position 226 and again by reserve 27512cf890492fbd5b4509affa14dac4 (client 3, n2, events 855 to 856) at position 326; no release, expiry or reclaim of lease 226 lies between">resource 8 was reserved by reserve 4af06f29beaee8406cf3364cf9c34905 (client 3, n2, events 619 to 620) at position 226 and again by reserve 27512cf890492fbd5b4509affa14dac4 (client 3, n2, events 855 to 856) at position 326; no release, expiry or reclaim of lease 226 lies between</failure>
    </testcase>
    <testcase classname="reservation_contention-control.checkers" name="early_reuse" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="bundle_atomicity" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="retired_vs_not_found" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="stale_read" time="0.000">
      <failure type="violation" message="get_resource (client 3, n2, events 433 to 434) of resource 2 at position 160 shows it active by lease 110, but reserve 52f90ce856cd32d9eaff4ec794491630 (client 2, n2, events 375 to 376) at position 144 reserved it under lease 144, and no release, expiry or reclaim of that lease can have happened by then">get_resource (client 3, n2, events 433 to 434) of resource 2 at position 160 shows it active by lease 110, but reserve 52f90ce856cd32d9eaff4ec794491630 (client 2, n2, events 375 to 376) at position 144 reserved it under lease 144, and no release, expiry or reclaim of that lease can have happened by then</failure>
    </testcase>
    <testcase classname="reservation_contention-control.checkers" name="early_expiration" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="stale_holder" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="lost_write" time="0.000">
      <failure type="violation" message="after the heal get_resource (client 1, n2, events 1004 to 1011) of resource 5 at position 376 shows it revoking by lease 277, but reserve 3546363188baa518d4cbafeae3d410a3 (client 3, n2, events 799 to 800) at position 302 reserved it under lease 302, and no release, expiry or reclaim of that lease can have happened by then">after the heal get_resource (client 1, n2, events 1004 to 1011) of resource 5 at position 376 shows it revoking by lease 277, but reserve 3546363188baa518d4cbafeae3d410a3 (client 3, n2, events 799 to 800) at position 302 reserved it under lease 302, and no release, expiry or reclaim of that lease can have happened by then</failure>
    </testcase>
    <testcase classname="reservation_contention-control.checkers" name="phantom_result" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="position_conflict" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="dual_primary" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="replica_divergence" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="linearizable" time="0.000">
      <failure type="violation" message="no order that keeps positions and real time explains the operations up to reserve_bundle ed910bfcbc91475078da1aff34ccc50c (client 3, n2, events 111 to 112), whether or not unanswered ones happened (the replay in position order stops at position 35, reserve_bundle ed910bfcbc91475078da1aff34ccc50c (client 3, n2, events 111 to 112): answered 'ok' where 'resource_busy' is due; found by depth, confirmed by configurations)">no order that keeps positions and real time explains the operations up to reserve_bundle ed910bfcbc91475078da1aff34ccc50c (client 3, n2, events 111 to 112), whether or not unanswered ones happened (the replay in position order stops at position 35, reserve_bundle ed910bfcbc91475078da1aff34ccc50c (client 3, n2, events 111 to 112): answered 'ok' where 'resource_busy' is due; found by depth, confirmed by configurations)</failure>
    </testcase>
    <testcase classname="reservation_contention-control.checkers" name="unresolved_ambiguity" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="missing_operation_id" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="availability" time="0.000"/>
    <testcase classname="reservation_contention-control.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="operations" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="ambiguities_resolved" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="leader_changes" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="reservation_contention-control.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
