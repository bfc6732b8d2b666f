# SPDX-License-Identifier: Apache-2.0
name: pg-boss
description: pg-boss with batches that fail as a whole
binary: .
files: {/data/opt/kit.js: ../kit.js}
env: {PAYMENTS_URL: '{downstream.url}'}
recovery_s: 60
roles:
  db: {database: postgres}
  api: {after: [db], clients: true, start: exec node /data/opt/binary/app.js api, ports: [8080]}
  worker: {after: [api], count: 2, start: exec node /data/opt/binary/app.js worker}
downstream: {lease: 6s, repeats_after: [crash, pause, lost_response, slow_call]}
remembers: {for: forever, functions: [submit]}
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}/{lane}'}
      state: {path: '/{job}', value: /state}
