# SPDX-License-Identifier: Apache-2.0
# A serial queue runs its jobs at once: https://github.com/graphile/worker/issues/621
name: graphile
env: {VERSION: buggy, PROVIDER: '{downstream.url}', DATABASE_URL: '{db.url}'}
downstream: {lane: /lane, lease: 4h, dead_letters: true, rebalances: false}
exits: [75]
roles:
  db: {database: postgres}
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
protocol:
  name: http
  requests:
    jobs:
      submit: {path: /jobs, json: {job: '{job}', lane: '{lane}'}, value: /id}
