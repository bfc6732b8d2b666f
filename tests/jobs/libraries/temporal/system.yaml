# SPDX-License-Identifier: Apache-2.0
name: temporal
description: a workflow with one activity, on Temporal's development server
binary: .
files: {/data/opt/kit.js: ../kit.js}
env: {PAYMENTS_URL: '{downstream.url}'}
recovery_s: 60
roles:
  db:
    env: {TEMPORAL_VERSION_CHECK_DISABLED: '1'}
    start: exec /data/opt/binary/temporal server start-dev --headless --ip 0.0.0.0 --db-filename {data}/temporal.db --sqlite-pragma journal_mode=WAL --log-level error
    ports: [7233]
    init: until /data/opt/binary/temporal workflow list --address 127.0.0.1:7233; do sleep 1; done
  api: {after: [db], clients: true, start: exec node /data/opt/binary/app.js api, ports: [8080]}
  worker: {after: [api], count: 2, start: exec node /data/opt/binary/app.js worker}
downstream: {lease: 20s, repeats_after: [crash, pause, lost_response, slow_call]}   # a workflow task waits for its sticky worker, and then has 10 s
remembers: {for: forever, functions: [submit]}
workloads: {jobs: {params: {attempt_timeout_ms: 10000}}}
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}/{lane}'}
      state: {path: '/{job}', value: /state}
