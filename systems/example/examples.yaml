# SPDX-License-Identifier: Apache-2.0
# What 'ordeal system new' copies: example, language, file below this directory, and
# what the file is for. It also copies the schemas, and runs a build.sh.
kv:
  python:
    system.yaml: how it is installed and started (docs/SYSTEM.md)
    server.py: the system itself
    client.py: how clients send requests (docs/CLIENTS.md)
  go:
    go/system.yaml: how it is installed and started (docs/SYSTEM.md)
    go/server.go: the system itself
    go/client.go: how clients send requests (docs/CLIENTS.md)
    go/build.sh: compiles both; run it after each change
  rust:
    rust/system.yaml: how it is installed and started (docs/SYSTEM.md)
    rust/server.rs: the system itself
    rust/client.rs: how clients send requests (docs/CLIENTS.md)
    rust/build.sh: compiles both; run it after each change
  java:
    java/system.yaml: how it is installed and started (docs/SYSTEM.md)
    java/Server.java: the system itself
    java/Client.java: how clients send requests (docs/CLIENTS.md)
    java/build.sh: compiles both; run it after each change
raft:
  python:
    raft/system.yaml: its start, knobs and actions (docs/SYSTEM.md)
    raft/server.py: elections, replication and the state machine
    raft/storage.py: its write-ahead log and snapshots
    raft/ctl.py: the commands of its actions
    raft/client.py: how clients send requests (docs/CLIENTS.md)
    raft/failover.yaml: a scenario (docs/SCENARIOS.md)
payments:
  python:
    payments/system.yaml: its roles and its workload
    payments/api.py: the service
    payments/db.py: its database
    payments/client.py: how clients send requests (docs/CLIENTS.md)
    payments/checker.py: its invariant (docs/WORKLOADS.md)
wallet:
  python:
    wallet/app.py: an HTTP service with three bugs (docs/TUTORIAL.md)
    wallet/openapi.yaml: its API
    wallet/schema.sql: its tables
booking:
  python:
    booking/system.yaml: its roles, its HTTP requests and a switch for bugs (docs/WORKLOADS.md)
    booking/api.py: the service
    booking/schema.sql: its tables
jobs:
  python:
    jobs/system.yaml: its roles, its downstream service and a switch for bugs (docs/JOBS.md)
    jobs/api.py: takes orders
    jobs/worker.py: charges them
    jobs/db.py: their connections to PostgreSQL
    jobs/schema.sql: the orders and the outbox
embedded:
  python:
    embedded/system.yaml: its knobs and its HTTP requests (docs/CLIENTS.md)
    embedded/store.py: the calls to SQLite; put your library here
    embedded/server.py: serves them over HTTP
