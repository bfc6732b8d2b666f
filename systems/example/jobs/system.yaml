# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
# Workers that call a payment provider, which Ordeal plays: docs/JOBS.md.
name: example
description: an API, an outbox in PostgreSQL and two workers
knobs:
  bug: none                      # or key-per-attempt, lock-without-lease, done-on-error
packages: [python3-psycopg2]
files: {/data/opt/api.py: api.py, /data/opt/worker.py: worker.py, /data/opt/db.py: db.py}
env: {DATABASE_URL: '{db.url}', PAYMENTS_URL: '{downstream.url}'}
recovery_s: 120                  # PostgreSQL recovers slowly on an emulated machine
roles:
  db: {database: postgres, migrations: schema.sql}                               # n1
  api: {start: exec /usr/bin/python3 -B /data/opt/api.py, ports: [8080]}         # n2
  worker:                                                                        # n3 and n4
    count: 2
    env: {BUG: '{bug}'}
    start: exec /usr/bin/python3 -B /data/opt/worker.py
downstream:
  job: /order                    # where the body of a call names its job
  promise: exactly_once
  lease: 4s                      # LEASE_S of worker.py
  exclusive: true                # a job has one worker at a time
  dead_letters: false            # no job is ever given up
  prefetch: false                # no lease expires in a worker's buffer
  rebalances: false              # a worker that ends disturbs only its own jobs
remembers: {for: forever, functions: [submit]}   # the order's number is its idempotency key
protocol:
  name: http
  status: {path: /health}
  requests:
    jobs:
      submit: {method: PUT, path: '/orders/{job}', fail: [503]}
      state: {path: '/orders/{job}', value: /state, absent: [404], fail: [503]}
