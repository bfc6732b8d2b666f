# SPDX-License-Identifier: Apache-2.0
# What 'ordeal system new' copies: example, language, file below this directory, and
# what the file is for. It also copies the schemas, and runs a build.sh.
kv:
  python:
    system.yaml: how it is installed and started (docs/reference/SYSTEM-YAML.md)
    server.py: the system itself
    client.py: how clients send requests (docs/reference/CLIENTS.md)
  go:
    go/system.yaml: how it is installed and started (docs/reference/SYSTEM-YAML.md)
    go/server.go: the system itself
    go/client.go: how clients send requests (docs/reference/CLIENTS.md)
    go/build.sh: compiles both; run it after each change
  rust:
    rust/system.yaml: how it is installed and started (docs/reference/SYSTEM-YAML.md)
    rust/server.rs: the system itself
    rust/client.rs: how clients send requests (docs/reference/CLIENTS.md)
    rust/build.sh: compiles both; run it after each change
  java:
    java/system.yaml: how it is installed and started (docs/reference/SYSTEM-YAML.md)
    java/Server.java: the system itself
    java/Client.java: how clients send requests (docs/reference/CLIENTS.md)
    java/build.sh: compiles both; run it after each change
raft:
  python:
    raft/system.yaml: its start, knobs and actions (docs/reference/SYSTEM-YAML.md)
    raft/server.py: elections, replication and the state machine
    raft/storage.py: its write-ahead log and snapshots
    raft/ctl.py: the commands of its actions
    raft/client.py: how clients send requests (docs/reference/CLIENTS.md)
    raft/failover.yaml: a scenario (docs/reference/SCENARIOS.md)
payments:
  python:
    payments/system.yaml: its roles and its workload
    payments/api.py: the service
    payments/db.py: its database
    payments/client.py: how clients send requests (docs/reference/CLIENTS.md)
    payments/checker.py: its invariant (docs/reference/OWN-WORKLOADS.md)
wallet:
  python:
    wallet/app.py: an HTTP service with two bugs (docs/tutorial/TUTORIAL.md)
    wallet/schema.sql: its table
booking:
  python:
    booking/system.yaml: its roles, its HTTP requests and a switch for bugs (docs/tutorial/BOOKING.md)
    booking/api.py: the service
    booking/schema.sql: its tables
jobs:
  python:
    jobs/system.yaml: its roles, its downstream service and a switch for bugs (docs/tutorial/JOBS.md)
    jobs/api.py: takes orders
    jobs/worker.py: charges them
    jobs/db.py: their connections to PostgreSQL
    jobs/schema.sql: the orders and the outbox
embedded:
  python:
    embedded/system.yaml: its knobs and its HTTP requests (docs/reference/PROTOCOLS.md)
    embedded/store.py: the calls to SQLite; put your library here
    embedded/server.py: serves them over HTTP
