<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="16" failures="0" errors="0" skipped="4" time="4.022">
  <testsuite name="disks" tests="16" failures="0" errors="0" skipped="4" time="4.022" timestamp="2026-12-31T20:13:04">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20261231T201304Z-032d"/>
      <property name="seed" value="243742229266413"/>
      <property name="system" value="faulty"/>
      <property name="workload" value="register"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="disks.run" name="run" time="4.022"/>
    <testcase classname="disks.checkers" name="stale_read" time="0.000">
      <skipped message="no read has both a claim and a position; the model 'cas-register' checks the values"/>
    </testcase>
    <testcase classname="disks.checkers" name="position_conflict" time="0.000">
      <skipped message="the system does not promise 'positions'"/>
    </testcase>
    <testcase classname="disks.checkers" name="dual_primary" time="0.000">
      <skipped message="no status reports a primary with a unique term, and no write has a primary's term"/>
    </testcase>
    <testcase classname="disks.checkers" name="replica_divergence" time="0.000">
      <skipped message="no status has a 'digest'"/>
    </testcase>
    <testcase classname="disks.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="disks.checkers" name="fatal_log" time="0.000"/>
    <testcase classname="disks.checkers" name="availability" time="0.000"/>
    <testcase classname="disks.checkers" name="linearizable" time="0.000"/>
    <testcase classname="disks.evidence" name="operations" time="0.000"/>
    <testcase classname="disks.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="disks.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="disks.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="disks.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="disks.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="disks.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
