# SPDX-License-Identifier: Apache-2.0
name: shop
nodes: 1
files: {/data/opt/server.py: server.py}
start: exec /usr/bin/python3 /data/opt/server.py plain
ports: [8080]
promises: []
remembers: {for: forever, functions: [add]}
protocol:
  name: http
  login: {path: /login, json: {user: demo}, captures: {token: /token}}
  headers: {Authorization: 'Bearer {token}', Idempotency-Key: '{operation}'}
  requests:
    counter:
      add: {path: '/counters/{key}', json: {'n': '{value}'}}
      read: {path: '/counters/{key}', value: /total}
    register:
      read: {path: '/registers/{key}', value: /n, version: /etag}
      write: {path: '/registers/{key}', json: {'n': '{value}'}}
      cas: {path: '/registers/{key}', headers: {If-Match: '{version}'}, json: {'n': '{value}'}, mismatch: [412]}
