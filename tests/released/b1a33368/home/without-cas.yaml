# SPDX-License-Identifier: Apache-2.0
# A store without compare-and-set declares no request for it.
name: without-cas
files: {/data/opt/server.py: web/server.py}
ports: [8000]
nodes: 1
env: {KEYS: none}
start: exec python3 -S /data/opt/server.py
protocol:
  name: http
  requests:
    register:
      read: {path: '/registers/{key}', value: /value, absent: [404]}
      write: {method: PUT, path: '/registers/{key}', json: {value: '{value}'}}
