<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="ordeal" tests="14" failures="0" errors="0" skipped="0" time="11.744">
  <testsuite name="register-node-crash" tests="14" failures="0" errors="0" skipped="0" time="11.744" timestamp="2026-12-26T13:13:43">
    <properties>
      <property name="status" value="passed"/>
      <property name="run" value="20261226T131343Z-6051"/>
      <property name="seed" value="13"/>
      <property name="system" value="kv"/>
      <property name="workload" value="register"/>
      <property name="provider" value="local"/>
      <property name="ordeal" value="0.1.0"/>
    </properties>
    <testcase classname="register-node-crash.run" name="run" time="11.744"/>
    <testcase classname="register-node-crash.checkers" name="stale_read" time="0.000"/>
    <testcase classname="register-node-crash.checkers" name="position_conflict" time="0.000"/>
    <testcase classname="register-node-crash.checkers" name="replica_divergence" time="0.000"/>
    <testcase classname="register-node-crash.checkers" name="linearizable" time="0.000"/>
    <testcase classname="register-node-crash.checkers" name="availability" time="0.000"/>
    <testcase classname="register-node-crash.checkers" name="unexpected_exit" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="operations" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="unknown_attempts" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="faults_confirmed" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="primary_hits" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="history_sealed" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="objects_swept" time="0.000"/>
    <testcase classname="register-node-crash.evidence" name="changes" time="0.000"/>
  </testsuite>
</testsuites>
