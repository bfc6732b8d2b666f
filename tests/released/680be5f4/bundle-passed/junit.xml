<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="16" failures="0" errors="0" skipped="4" time="8.880">
  <testsuite name="faulty-register-kill-power-cut" tests="16" failures="0" errors="0" skipped="4" time="8.880" timestamp="2027-01-05T18:29:09">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20270105T182909Z-eea6"/>
      <property name="seed" value="5175533880336"/>
      <property name="system" value="faulty"/>
      <property name="workload" value="register"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.2.0+g680be5f49cfe"/>
    </properties>
    <testcase classname="faulty-register-kill-power-cut.run" name="run" time="8.880"/>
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
