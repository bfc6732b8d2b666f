# SPDX-License-Identifier: Apache-2.0
# A correct server without a client program.
name: web
files: {/data/opt/server.py: server.py}
ports: [8000]
nodes: 1
env: {KEYS: none}
tolerates: [pause, network]
start: exec python3 -S /data/opt/server.py
protocol:
  name: http
  headers: {Accept: application/json}
  requests:
    register:
      read: {path: '/registers/{key}', value: /value, absent: [404]}
      write:
        method: PUT
        path: '/registers/{key}'
        headers: {Idempotency-Key: '{operation}'}
        json: {value: '{value}'}
        ok: [200]
        fail: [429]
      cas:
        path: '/registers/{key}'
        headers: {Idempotency-Key: '{operation}'}
        json: {expected: '{expected}', value: '{value}'}
        mismatch: [412]
    set:
      read: {path: '/sets/{key}', value: /value}
      add: {path: '/sets/{key}', headers: {Idempotency-Key: '{operation}'}, json: {value: '{value}'}}
    counter:
      read: {path: '/counters/{key}', value: body, match: '"value": (-?[0-9]+)'}
      add: {path: '/counters/{key}', headers: {Idempotency-Key: '{operation}'}, json: {value: '{value}'}}
    slots:
      allocate: {method: POST, path: /slots, headers: {Idempotency-Key: '{operation}'}, value: /value}
      free: {method: DELETE, path: '/slots/{value}', headers: {Idempotency-Key: '{operation}'}}
