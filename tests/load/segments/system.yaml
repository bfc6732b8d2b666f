# SPDX-License-Identifier: Apache-2.0
name: segments
description: a store whose planted bugs need many objects
nodes: 1
failover: false
tolerates: [crash, pause]
recovery_s: 15
packages: [python3]
ports: [8000]
files: {/data/opt/server.py: ../../directed/store/server.py, /data/opt/store.py: store.py}
knobs: {bug: [none], quota: [1000000, 2000000], delay_s: [0]}
start: exec /usr/bin/python3 -BS /data/opt/server.py {client_port} {data} bug={bug} quota={quota} delay_s={delay_s}
actions:
  compact: busybox wget -qO- http://127.0.0.1:{client_port}/act/compact
  reindex: busybox wget -qO- http://127.0.0.1:{client_port}/act/reindex
protocol:
  name: http
  requests:
    register:
      read: {path: '/register/{key}', value: /value}
      write: {path: '/register/{key}', json: {value: '{value}'}}
