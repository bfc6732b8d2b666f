# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
# An HTTP service that needs no client program: docs/WORKLOADS.md.
name: example
description: a booking service on PostgreSQL with a standby
knobs:
  bug: none                      # or late-key, check-then-insert, standby-reads
packages: [python3-psycopg2]
files: {/data/opt/api.py: api.py}
recovery_s: 120                  # PostgreSQL recovers slowly on an emulated machine
roles:
  db: {database: postgres, migrations: schema.sql, standby: true}    # n1 and n2
  api:                           # n3 and n4
    count: 2
    start: exec /usr/bin/python3 /data/opt/api.py {client_port} {db.url} {db.standby_url} {bug}
    ports: [8080]
tokens: fencing                  # the number of a booking rises with each grant
remembers: {for: forever}
workloads:
  reservations:
    params: {ttl_ms: 3000}       # a booking expires unless it is confirmed
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  status: {path: /health}
  requests:
    reservations:
      reserve:
        path: /seats/{resource}/bookings
        json: {customer: '{holder}', ttl_ms: '{ttl_ms}'}
        value: /booking
        result: {token: /booking}
        refused: [409]
        fail: [503]
      confirm: {method: PUT, path: '/seats/{resource}/bookings/{reservation}', refused: [404], fail: [503]}
      release: {method: DELETE, path: '/seats/{resource}/bookings/{reservation}', refused: [404], fail: [503]}
      read: {path: '/seats/{resource}', value: /customer, fail: [503]}
