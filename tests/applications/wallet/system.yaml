# SPDX-License-Identifier: Apache-2.0
name: wallet
packages: [nodejs]
binary: .
env: {DATABASE_URL: '{db.url}'}
roles:
  db: {database: postgres, migrations: migrations}
  api: {start: cd /data/opt/binary && exec node src/api.js, ports: [3000]}
  worker: {start: cd /data/opt/binary && exec node src/worker.js}
promises: [eventual]
remembers: {for: forever}
protocol:
  name: http
  login:
    path: /login
    json: {user: demo, password: {secret: DEMO_PASSWORD, file: .env}}
    captures: {token: /token}
  headers: {Authorization: 'Bearer {token}', Idempotency-Key: '{operation|uuid}'}
  status: {path: /healthz}
  requests:
    counter:
      add: {path: '/wallets/{key}/topups', json: {amount: '{value}'}}
      read: {path: '/wallets/{key}', value: /balance}
