# SPDX-License-Identifier: Apache-2.0
name: tickets
description: a stock whose planted bug needs no fault
nodes: 1
failover: false
tolerates: [pause]
packages: [python3]
ports: [8000]
files: {/data/opt/server.py: ../../directed/store/server.py, /data/opt/store.py: store.py}
knobs: {bug: [none]}
start: exec /usr/bin/python3 -BS /data/opt/server.py {client_port} {data} bug={bug}
remembers: {for: forever, functions: [release]}
workloads:
  reservations: {params: {stock: 2}}
protocol:
  name: http
  requests:
    reservations:
      reserve: {method: POST, path: '/act/reserve/{resource}/{holder}', succeeded: /value}
      release: {method: POST, path: '/act/release/{resource}/{holder}', headers: {Idempotency-Key: '{operation}'}}
