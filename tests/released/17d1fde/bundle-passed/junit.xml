<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="28" failures="0" errors="0" skipped="0" time="13.955">
  <testsuite name="reservation_contention-crash-restart" tests="28" failures="0" errors="0" skipped="0" time="13.955" timestamp="2026-12-26T13:13:43">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20261226T131343Z-3a76"/>
      <property name="seed" value="11"/>
      <property name="system" value="replica"/>
      <property name="workload" value="reservation_contention"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="reservation_contention-crash-restart.run" name="run" time="13.955"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="duplicate_execution" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="double_allocation" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="early_reuse" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="bundle_atomicity" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="retired_vs_not_found" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="stale_read" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="early_expiration" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="stale_holder" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="lost_write" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="phantom_result" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="position_conflict" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="dual_primary" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="replica_divergence" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="linearizable" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="unresolved_ambiguity" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="missing_operation_id" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="availability" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="operations" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="ambiguities_resolved" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="leader_changes" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="reservation_contention-crash-restart.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
