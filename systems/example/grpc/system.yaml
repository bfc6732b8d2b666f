# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
# A gRPC service without a client program. Replace kv.proto, 'start' and the requests with yours.
name: example
description: SQLite behind a small gRPC server
nodes: 1
failover: false                  # no other node takes over
packages: [protobuf-compiler, python3-grpcio, python3-protobuf] # Debian's; local nodes use this host's
# binary: ../build/server        # your own build
files:                           # path on the node: file beside this one
  /data/opt/kv.proto: kv.proto
  /data/opt/server.py: server.py
ports: [50051]
start:
  - protoc -I /data/opt --python_out /tmp kv.proto &&
  - PYTHONPATH=/tmp exec /usr/bin/python3 -B /data/opt/server.py {client_port} {data}
protocol:
  name: grpc
  schema: kv.proto               # or a descriptor set; without it, Ordeal uses server reflection
  # status: {method: grpc.health.v1.Health/Check}
  requests:                      # for each workload, a request for each function
    register:
      read: {method: Store/Get, json: {key: '{key}'}, value: /value, absent: [NOT_FOUND]}
      write: {method: Store/Put, json: {key: '{key}', value: '{value}'}}
      cas: {method: Store/Put, json: {key: '{key}', value: '{value}', expected_value: '{expected}'}, mismatch: [ABORTED]}
