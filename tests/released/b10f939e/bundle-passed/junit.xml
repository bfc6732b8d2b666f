<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="16" failures="0" errors="0" skipped="4" time="14.651">
  <testsuite name="faulty-register-kill-power-cut" tests="16" failures="0" errors="0" skipped="4" time="14.651" timestamp="2027-01-10T03:45:32">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20270110T034532Z-4a44"/>
      <property name="seed" value="243118806982262"/>
      <property name="system" value="faulty"/>
      <property name="workload" value="register"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.3.0+gb10f939eac23"/>
    </properties>
    <testcase classname="faulty-register-kill-power-cut.run" name="run" time="14.651"/>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="stale_read" time="0.000">
      <skipped message="no read has both a claim and a position; the model 'cas-register' checks the values"/>
    </testcase>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="position_conflict" time="0.000">
      <skipped message="the system does not promise 'positions'"/>
    </testcase>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="dual_primary" time="0.000">
      <skipped message="no status reports a primary with a unique term, and no write has a primary's term"/>
    </testcase>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="replica_divergence" time="0.000">
      <skipped message="no status has a 'digest'"/>
    </testcase>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="fatal_log" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="availability" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.checkers" name="linearizable" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="operations" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="faulty-register-kill-power-cut.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
