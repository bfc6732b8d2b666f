# SPDX-License-Identifier: Apache-2.0
name: checkout
nodes: 1
files: {/data/opt/server.py: server.py}
start: exec /usr/bin/python3 /data/opt/server.py by-key
ports: [8080]
remembers: {for: forever}
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  requests:
    counter:
      add:
        - {path: /carts, json: {account: '{key}', amount: '{value}'}, captures: {cart: /id}}
        - {method: POST, path: '/carts/{cart}/pay', effect: true}
        - {path: '/carts/{cart}'}
      read: {path: '/accounts/{key}', value: /total}
