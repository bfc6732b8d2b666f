# SPDX-License-Identifier: Apache-2.0
name: lists
nodes: 1
packages: [python3]
files: {/data/opt/server.py: server.py}
start: exec /usr/bin/python3 -S /data/opt/server.py {address} {client_port} {data}/lists.db
ports: [8080]
protocol:
  name: http
  status: {path: /sets/0}
  requests:
    set:
      add: {method: POST, path: '/sets/{key}/{value}'}
      read: {path: '/sets/{key}', value: /value}
    append:
      txn: {path: /txn, json: {value: '{value}'}, value: /value}
    ranged:
      add: {method: POST, path: '/sets/{key}/{value}'}
      read: {path: '/sets/{key}', value: /value}
    following:
      add: {method: POST, path: '/sets/{key}/{value}'}
      read: {path: '/sets/{key}', value: /value}
workloads:
  ranged:
    model: none
    operations:
      add: {args: {key: {range: [0, 1]}, value: {unique: true}}}
      read: {mutation: false, args: {key: {range: [0, 1]}}}
    final: [{function: read, args: {key: {range: [0, 1]}}}]
  following:
    model: set-full
    operations:
      add: {args: {key: {range: [0, 1]}, value: {unique: true}}}
      read: {mutation: false, args: {key: {range: [0, 1]}}}
    final: [{function: read, args: {key: {from: add.key}}}]
