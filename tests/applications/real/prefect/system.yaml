# SPDX-License-Identifier: Apache-2.0
# Prefect's global concurrency limits. A lease that is released twice at once frees two slots.
name: prefect
binary: app
recovery_s: 120 # it starts slowly
env:
  PREFECT_HOME: '{data}'
  PREFECT_SERVER_DATABASE_CONNECTION_URL: 'postgresql+asyncpg://postgres@{db.address}/postgres'
  PREFECT_SERVER_CONCURRENCY_LEASE_STORAGE: prefect.server.concurrency.lease_storage.filesystem
  PREFECT_SERVER_UI_ENABLED: 'false'
  DO_NOT_TRACK: '1'
roles:
  db: {database: postgres}
  api: {start: exec python -m prefect server start --host 0.0.0.0 --analytics-off, ports: [4200]}
remembers: {for: forever, functions: [release]}
workloads:
  reservations: {params: {stock: 2, ttl_ms: 60000}}
protocol:
  name: http
  status: {path: /api/ready}
  setup: {each: resource, path: /api/v2/concurrency_limits/, json: {name: 'limit-{resource}', limit: 2}, ok: [201, 409]}
  requests:
    reservations:
      reserve:
        path: /api/v2/concurrency_limits/increment-with-lease
        json: {names: ['limit-{resource}'], slots: 1, lease_duration: 60}
        value: /lease_id
        refused: [423]
      release: {path: /api/v2/concurrency_limits/decrement-with-lease, json: {lease_id: '{reservation}'}}
      usage: {path: '/api/v2/concurrency_limits/limit-{resource}', value: /active_slots}
