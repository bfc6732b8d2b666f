<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="16" failures="1" errors="0" skipped="4" time="7.304">
  <testsuite name="shrink" tests="16" failures="1" errors="0" skipped="4" time="7.304" timestamp="2027-01-10T03:46:31">
    <properties>
      <property name="status" value="violation"/>
      <property name="run" value="20270110T034631Z-9f87"/>
      <property name="seed" value="69668770503791"/>
      <property name="system" value="faulty"/>
      <property name="workload" value="register"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.3.0+gb10f939eac23"/>
    </properties>
    <testcase classname="shrink.run" name="run" time="7.304"/>
    <testcase classname="shrink.checkers" name="stale_read" time="0.000">
      <skipped message="no read has both a claim and a position; the model 'cas-register' checks the values"/>
    </testcase>
    <testcase classname="shrink.checkers" name="position_conflict" time="0.000">
      <skipped message="the system does not promise 'positions'"/>
    </testcase>
    <testcase classname="shrink.checkers" name="dual_primary" time="0.000">
      <skipped message="no status reports a primary with a unique term, and no write has a primary's term"/>
    </testcase>
    <testcase classname="shrink.checkers" name="replica_divergence" time="0.000">
      <skipped message="no status has a 'digest'"/>
    </testcase>
    <testcase classname="shrink.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="shrink.checkers" name="fatal_log" time="0.000"/>
    <testcase classname="shrink.checkers" name="availability" time="0.000"/>
    <testcase classname="shrink.checkers" name="linearizable" time="0.000">
      <failure type="violation" message="value never written on n1 at 2.9 s, without any fault">key 0 was read as 987654321 by client 0, and nothing ever wrote 987654321</failure>
    </testcase>
    <testcase classname="shrink.evidence" name="operations" time="0.000"/>
    <testcase classname="shrink.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="shrink.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="shrink.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="shrink.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="shrink.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="shrink.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
