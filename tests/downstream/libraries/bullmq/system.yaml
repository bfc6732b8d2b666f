# SPDX-License-Identifier: Apache-2.0
# Workers never resume after an outage of Redis: https://github.com/taskforcesh/bullmq/issues/4585
name: bullmq
env: {VERSION: buggy, PROVIDER: '{downstream.url}'}
downstream: {lease: 6s, dead_letters: true, rebalances: false}
roles:
  db: {database: redis}
  api:
    count: 1
    after: [db]
    binary: app
    start: exec node /data/opt/binary/app.js api
    clients: true
    ports: [8080]
  worker:
    count: 2
    after: [api]
    binary: app
    start: exec node /data/opt/binary/app.js worker
remembers: {for: forever}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  requests:
    jobs:
      submit: {path: /jobs, json: {job: '{job}', lane: '{lane}'}, value: /id}
