# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
# A service with its database, and a workload of its own: docs/WORKLOADS.md.
name: example
description: a payment service with its database, in Python
client: python3 client.py
packages: [python3]
promises: [remembers]            # clients retry with the same idempotency key
roles:
  db:
    files: {/data/opt/db.py: db.py}
    start: exec python3 /data/opt/db.py {client_port} {data}/shop.sqlite
    ports: [5000]
  api:
    after: [db]
    clients: true
    files: {/data/opt/api.py: api.py}
    start: exec python3 /data/opt/api.py {client_port} {db.address} {db.port}
    ports: [8080]
workloads:
  payments:
    description: each order is charged exactly once
    operations:
      charge:
        weight: 4
        args:
          order: {unique: true}
          account: {choice: [ann, bob, eve]}
          cents: {range: [100, 9900]}
      statement:
        mutation: false
        args:
          account: {choice: [ann, bob, eve]}
    final:
      - {function: statement, args: {account: {choice: [ann, bob, eve]}}}
    params: {attempt_timeout_ms: 400}
    checker: python3 checker.py
