# SPDX-License-Identifier: Apache-2.0
# The faults that standard runs and gates aim at short moments (harness/run/aimed.h).

# Kills between commit and reply (docs/WORKLOADS.md). A request may commit in
# several steps, so the kills follow different calls.
commit_kills:
  # Local nodes show file operations, and the disk server shows flushes. The last
  # entry needs neither.
  always:
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {file: '*', operation: fsync, when: after, during: serving, limit: 12}]}
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 30}, {file: '*', operation: fsync, when: after, during: serving, nth: 2, limit: 6}]}
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 40}, {file: '*', operation: write, when: after, during: serving, limit: 6}]}
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {disk: flush, node: event, limit: 12}]}
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 25}, {disk: flush, node: event, nth: 3, limit: 6}]}
    - {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 50}, {event: invoke, limit: 8}]}
  # An API or a worker commits in another role's database.
  with_roles:
    - {fault: kill, target: others, duration: 10ms, optional: true, on: [{event: ok, nth: 15}, {file: '*', operation: fsync, when: after, during: serving, nth: 2, limit: 12}]}
    - {fault: kill, target: others, duration: 10ms, optional: true, on: [{event: ok, nth: 25}, {file: '*', operation: fsync, when: after, during: serving, limit: 6}]}
    - {fault: kill, target: others, duration: 10ms, optional: true, on: [{event: ok, nth: 15}, {disk: flush, nth: 3, limit: 12}]}
  # A system that survives power cuts survives a kill of all services of a node.
  with_services:
    - {fault: kill, service: all, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 15}, {file: '*', operation: fsync, when: after, during: serving, limit: 12}]}

# For a system with a downstream service (harness/run/call-faults.h), the most
# important first. 'kind' is one of presets.yaml. 'period' includes the recovery. A short
# run keeps those with a 'short' period before all others, and shortens them to it.
calls:
  - {kind: downstream-drop-response, period: 3s, short: 1500ms, entry: {fault: downstream-drop-response, at: 0s, duration: 2s}}
  - {kind: pause, period: 4s, outlasts_lease: true, entry: {fault: pause, target: event, duration: 2s, on: {call: effect}}}
  - {kind: kill, period: 6s, short: 4s, entry: {fault: kill, target: event, duration: 100ms, on: {call: effect, cooldown: 2s, limit: 2}}}
  - {kind: downstream-error, period: 2s, short: 1s, entry: {fault: downstream-error, status: 503, at: 0s, duration: 1500ms}}
  # Clients give up reconnecting after a while, whatever the lease. The load
  # stops before it: other faults meet busy workers, and none in a blocking read.
  - {kind: kill, period: 24s, outlasts_lease: true, each_store: true, entry: {fault: kill, at: 10s, duration: 10s}}
  - {kind: isolate, period: 4s, outlasts_lease: true, entry: {fault: partition, target: event, duration: 2s, on: {call: effect}}}
  - {kind: downstream-error, period: 2s, short: 1s, entry: {fault: downstream-error, status: 429, at: 0s, duration: 1500ms}}
  # Few calls wait, so that a worker is free to take their jobs.
  - {kind: downstream-slow, period: 3s, outlasts_lease: true, entry: {fault: downstream-slow, rate: 0.01, at: 0s, duration: 2s}}
  # All calls wait, and clients fill the queues. It comes last, so that the workers catch up undisturbed.
  - {kind: downstream-slow, period: 5s, backlog: true, entry: {fault: downstream-slow, target: all, rate: 1, attempts: 1000, at: 0s, duration: 4s}}

# By class of fault. A later write may hide the loss, so one crash is not enough.
early_acks:
  power:
    - {fault: power-cut, target: all, policy: drop, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {early_ack: fsync, limit: 6}]}
  crash:
    - {fault: kill, target: all, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {early_ack: write, limit: 6}]}
