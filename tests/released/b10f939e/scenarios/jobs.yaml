# SPDX-License-Identifier: Apache-2.0
# The keys of a downstream service, and of a previous release.
id: jobs
provider: local
system:
  name: mine
  client: python3 client.py
  capabilities: [register, jobs]
  ports: [7000]
  start: exec mydb {cache} {downstream.url}
  knobs: {cache: [1, 2]}
  changeable: [cache]
  deletes: true
  value_bytes_max: 4096
  previous: {start: exec olddb, env: {OLD: '1'}, install: 'true', rollback: mixed, rolling: true}
  downstream: {job: /job, step: path, key: 'header:Key', lane: /lane, concurrency: 2, tick: /tick, every: 1s, promise: at_most_once,
               lease: 5s, rebalances: true, from: [submit.job], steps: 2, status: 201, response: {id: '{id}'}, latency: 20ms}
workload: jobs
window: 1m
nemesis:
  faults:
    - {fault: stop, at: 5s, duration: 1s, knobs: {cache: 2}}
    - {fault: thread-stall, at: 15s, duration: 1s, longest: 30ms}
    - {fault: downstream-error, at: 25s, duration: 1s, status: 503}
    - {fault: pause, target: event, duration: 2s, on: {call: effect}}
    - {fault: kill, target: event, duration: 10ms, on: {early_ack: write}}
