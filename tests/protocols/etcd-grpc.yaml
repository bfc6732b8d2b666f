# SPDX-License-Identifier: Apache-2.0
name: etcd-grpc
protocol:
  name: grpc
  schema: etcd-grpc.proto
  status: {method: KV/Range, json: {key: AA==}}
  requests:
    register:
      read: {method: KV/Range, json: {key: '{key|base64}'}, value: /kvs/0/value, decode: base64, absent: [missing]}
      write: {method: KV/Put, json: {key: '{key|base64}', value: '{value|base64}'}}
      cas:
        method: KV/Txn
        json:
          compare: [{key: '{key|base64}', target: VALUE, value: '{expected|base64}'}]
          success: [{request_put: {key: '{key|base64}', value: '{value|base64}'}}]
        succeeded: /succeeded
ports: [2379]
packages: [etcd-server]
peer_port: 2380
start:
  - exec etcd --name {node} --data-dir {data}/etcd --listen-client-urls http://0.0.0.0:2379
  - --advertise-client-urls http://{node}:2379 --listen-peer-urls http://0.0.0.0:2380
  - --initial-advertise-peer-urls http://{address}:2380 --initial-cluster
  - {each: '{node}=http://{address}:2380', by: ','}
