# SPDX-License-Identifier: Apache-2.0
name: store
description: a log and a snapshot, with planted bugs
nodes: 1
failover: false
tolerates: [crash, power, pause, disk]
recovery_s: 15
packages: [python3]
ports: [8000]
files: {/data/opt/server.py: server.py, /data/opt/store.py: store.py}
knobs:
  bug: [none]
  request_bytes_max: [4000000]
  checksum: [crc32, adler32]
changeable: [checksum]
start:
  - exec /usr/bin/python3 -BS /data/opt/server.py {client_port} {data}
  - bug={bug} checksum={checksum} request_bytes_max={request_bytes_max}
actions:
  compact: busybox wget -qO- http://127.0.0.1:{client_port}/act/compact
promises: [independent_workloads]
value_bytes_max: 1000000
protocol:
  name: http
  requests:
    register:
      read: {path: '/register/{key}', value: /value}
      write: {path: '/register/{key}', json: {value: '{value}'}, fail: [413]}
      cas: {path: '/register/{key}', json: {value: '{value}', expected: '{expected}'}, mismatch: [412], fail: [413]}
    set:
      add: {path: '/set/{key}/{value}', json: {value: '{value}'}}
      read: {path: '/set/{key}/', value: /value}
