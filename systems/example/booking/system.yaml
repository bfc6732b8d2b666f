# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
# An HTTP service that needs no client program: docs/BOOKING.md.
name: example
description: a booking service on PostgreSQL with a standby
knobs:
  bug: none                      # or late-key, check-then-insert, standby-reads
packages: [postgresql, python3-psycopg2]
files:
  /data/opt/api.py: api.py
  /data/opt/postgres.sh: postgres.sh
  /data/opt/schema.sql: schema.sql
memory_mib: 384
data_disk_mib: 256
recovery_s: 120                  # PostgreSQL recovers slowly on an emulated machine
prepare: sh /data/opt/postgres.sh create {data}
roles:
  db:                            # n1
    start: exec sh /data/opt/postgres.sh primary {data}
    ports: [5432]
  api:                           # n2 and n3
    count: 2
    after: [db]
    clients: true
    start: exec /usr/bin/python3 /data/opt/api.py {client_port} {db.address} {n3.address} {bug}
    ports: [8080]
    services:
      standby:
        nodes: [n3]
        start: exec sh /data/opt/postgres.sh standby {data} {db.address}
        ports: [5432]
        hit_by_default: true
remembers: {for: forever}
workloads:
  reservations:
    params: {ttl_ms: 3000}       # a booking expires unless it is confirmed
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  status: {api: {path: /health}}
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
