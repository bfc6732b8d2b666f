# SPDX-License-Identifier: Apache-2.0
name: seats
knobs: {bug: [none, fail-open]}
packages: [python3]
files: {/data/opt/server.py: server.py}
roles:
  api:
    count: 3
    start: exec /usr/bin/python3 -S /data/opt/server.py {node} {client_port} {bug}
    ports: [8080]
protocol:
  name: http
  status: {path: /seats/0}
  requests:
    reservations:
      reserve: {method: POST, path: '/seats/{resource}/{holder}', value: /booking, refused: [409], fail: [503]}
      release: {method: DELETE, path: '/seats/{resource}/{reservation}', refused: [404], fail: [503]}
