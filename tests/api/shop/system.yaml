# SPDX-License-Identifier: Apache-2.0
name: shop
description: a replicated HTTP service with planted bugs in rare operations
nodes: 2
failover: false
recovery_s: 10
packages: [python3]
files: {/data/opt/server.py: server.py}
knobs:
  bug: none
ports: [8000]
start: exec python3 -B /data/opt/server.py {client_port} {data} {node} {n1.address} {bug}
actions:
  snapshot: {run: 'python3 -B /data/opt/server.py {client_port} /snapshot', target: all}
remembers: {for: forever}
protocol:
  name: http
  openapi: openapi.yaml
  status: {path: /health}
