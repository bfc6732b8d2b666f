# SPDX-License-Identifier: Apache-2.0
name: tickets-for-good
description: the same stock without a release
nodes: 1
failover: false
tolerates: [pause]
recovery_s: 10
packages: [python3]
ports: [8000]
files: {/data/opt/server.py: ../../directed/store/server.py, /data/opt/store.py: store.py}
knobs: {bug: [none]}
start: exec /usr/bin/python3 -BS /data/opt/server.py {client_port} {data} bug={bug}
workloads:
  reservations: {params: {stock: 2}}
protocol:
  name: http
  requests:
    reservations:
      reserve: {method: POST, path: '/act/reserve/{resource}/{holder}', succeeded: /value}
      usage: {method: POST, path: '/act/usage/{resource}', value: /value}
