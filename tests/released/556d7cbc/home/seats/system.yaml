# SPDX-License-Identifier: Apache-2.0
# Seats and slots over HTTP, with idempotency keys.
name: seats
files: {/data/opt/server.py: server.py}
knobs: {bug: none}
start: exec python3 -S /data/opt/server.py {bug}
ports: [8100]
nodes: 1
recovery_s: 2
tolerates: [pause]
remembers: {for: forever}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  requests:
    reservations:
      reserve: {method: POST, path: '/seats/{resource}/{holder}', refused: [409]}
      release: {method: DELETE, path: '/seats/{resource}'}
    slots:
      allocate: {method: POST, path: /slots, value: /value}
      free: {method: DELETE, path: '/slots/{value}'}
      read: {path: /slots, value: /value}
