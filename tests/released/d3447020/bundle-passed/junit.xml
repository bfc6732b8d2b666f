<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="19" failures="0" errors="0" skipped="4" time="6.338">
  <testsuite name="jobs-none" tests="19" failures="0" errors="0" skipped="4" time="6.338" timestamp="2027-01-02T21:16:31">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20270102T211631Z-fa78"/>
      <property name="seed" value="741550743727"/>
      <property name="system" value="mail"/>
      <property name="workload" value="jobs"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="jobs-none.run" name="run" time="6.338"/>
    <testcase classname="jobs-none.checkers" name="stale_read" time="0.000">
      <skipped message="no read has a position"/>
    </testcase>
    <testcase classname="jobs-none.checkers" name="position_conflict" time="0.000">
      <skipped message="the system does not promise 'positions'"/>
    </testcase>
    <testcase classname="jobs-none.checkers" name="dual_primary" time="0.000">
      <skipped message="no status reports a primary with a unique term, and no write has a primary's term"/>
    </testcase>
    <testcase classname="jobs-none.checkers" name="replica_divergence" time="0.000">
      <skipped message="no status has a 'digest'"/>
    </testcase>
    <testcase classname="jobs-none.checkers" name="duplicate_effect" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="job_overlap" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="lost_job" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="refused_job" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="fatal_log" time="0.000"/>
    <testcase classname="jobs-none.checkers" name="availability" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="operations" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="jobs-none.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
