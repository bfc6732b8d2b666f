# SPDX-License-Identifier: Apache-2.0
# The sound set-up, without a bug. bench.py derives its cases from this file.
name: mutant
description: a replicated HTTP service with switchable bugs
packages: [python3]
files: {/data/opt/service: service}
env: {BUG: none, DATA: '{data}', BEFORE: 'true', LAUNCH: exec}
start:
  - eval "$BEFORE"; $LAUNCH /usr/bin/python3 -SB /data/opt/service/server.py "$DATA" node {address}
  - {each: '{address}', by: ' '}
ports: [8080]
peer_port: 8081
promises: [one_primary, independent_workloads]
remembers: {for: forever, reuse: refused}
recovery_s: 20
workloads:
  slots: {params: {pool_size: 24}}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  reused: [422]
  status: {path: /status, role: /value/role, term: /value/term, commit: /value/commit}
  requests:
    register:
      read: {path: /register/read, json: {key: '{key}'}, value: /value, fail: [429, 503]}
      write: {path: /register/write, json: {key: '{key}', value: '{value}'}, fail: [429, 503]}
      cas: {path: /register/cas, json: {key: '{key}', expected: '{expected}', value: '{value}'}, mismatch: [409], fail: [429, 503]}
      delete: {path: /register/delete, json: {key: '{key}'}, fail: [429, 503]}
    set:
      read: {path: /set/read, json: {key: '{key}'}, value: /value, fail: [429, 503]}
      add: {path: /set/add, json: {key: '{key}', value: '{value}'}, fail: [429, 503]}
    counter:
      read: {path: /counter/read, json: {key: '{key}'}, value: /value, fail: [429, 503]}
      add: {path: /counter/add, json: {key: '{key}', value: '{value}'}, fail: [429, 503]}
    append:
      txn: {path: /append/txn, json: {value: '{value}'}, value: /value, fail: [423, 429, 503]}
    bank:
      read: {path: /bank/read, value: /value, fail: [429, 503]}
      transfer: {path: /bank/transfer, json: {source: '{from}', to: '{to}', amount: '{amount}'}, refused: [409], fail: [429, 503]}
    unique_ids:
      generate: {method: POST, path: /unique_ids/generate, value: /value, fail: [429, 503]}
    slots:
      allocate: {method: POST, path: /slots/allocate, value: /value, fail: [429, 503]}
      free: {path: /slots/free, json: {value: '{value}'}, fail: [429, 503]}
    reservations:
      read: {path: /reservations/read, json: {resource: '{resource}'}, value: /value, fail: [429, 503]}
      reserve: {path: /reservations/reserve, json: {resource: '{resource}', holder: '{holder}', ttl_ms: '{ttl_ms}'}, value: /value, refused: [409], fail: [429, 503]}
      confirm: {path: /reservations/confirm, json: {resource: '{resource}', holder: '{holder}'}, refused: [409], fail: [429, 503]}
      release: {path: /reservations/release, json: {resource: '{resource}', holder: '{holder}'}, refused: [409], fail: [429, 503]}
