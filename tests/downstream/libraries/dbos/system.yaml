# SPDX-License-Identifier: Apache-2.0
# One workflow id runs a step twice: https://github.com/dbos-inc/dbos-transact-ts/pull/1120
name: dbos
env: {VERSION: buggy, PROVIDER: '{downstream.url}', DATABASE_URL: '{db.url}?sslmode=disable', NODE_NAME: '{node}'}
downstream: {promise: at_least_once, lease: 30s, dead_letters: true, prefetch: false, rebalances: false}
restart: true
exits: [75]
roles:
  db: {database: postgres}
  api:
    count: 2
    after: [db]
    binary: app
    start: exec node /data/opt/binary/app.js api
    clients: true
    ports: [8080]
remembers: {for: forever}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  requests:
    jobs:
      submit: {path: /jobs, json: {job: '{job}', lane: '{lane}'}, value: /id}
