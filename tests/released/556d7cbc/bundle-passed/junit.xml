<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="21" failures="0" errors="0" skipped="4" time="2.706">
  <testsuite name="seats-reservations-control" tests="21" failures="0" errors="0" skipped="4" time="2.706" timestamp="2027-01-01T20:33:17">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20270101T203317Z-d5fc"/>
      <property name="seed" value="55660132796718"/>
      <property name="system" value="seats"/>
      <property name="workload" value="reservations"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="seats-reservations-control.run" name="run" time="2.706"/>
    <testcase classname="seats-reservations-control.checkers" name="duplicate_execution" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="double_allocation" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="pool_leak" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="stale_read" time="0.000">
      <skipped message="no read followed a grant or a release"/>
    </testcase>
    <testcase classname="seats-reservations-control.checkers" name="position_conflict" time="0.000">
      <skipped message="the system does not promise 'positions'"/>
    </testcase>
    <testcase classname="seats-reservations-control.checkers" name="dual_primary" time="0.000">
      <skipped message="no status reports a primary with a unique term, and no write has a primary's term"/>
    </testcase>
    <testcase classname="seats-reservations-control.checkers" name="replica_divergence" time="0.000">
      <skipped message="no status has a 'digest'"/>
    </testcase>
    <testcase classname="seats-reservations-control.checkers" name="unresolved_ambiguity" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="missing_operation_id" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="fatal_log" time="0.000"/>
    <testcase classname="seats-reservations-control.checkers" name="availability" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="operations" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="ambiguities_resolved" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="seats-reservations-control.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
