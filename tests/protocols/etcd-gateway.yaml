# SPDX-License-Identifier: Apache-2.0
name: etcd-gateway
protocol:
  name: http
  status: {path: /health}
  requests:
    register:
      read:
        path: /v3/kv/range
        json: {key: '{key|base64}'}
        value: /kvs/0/value
        decode: base64
        absent: [missing]
      write:
        path: /v3/kv/put
        json: {key: '{key|base64}', value: '{value|base64}'}
        fail: [429]
      cas:
        path: /v3/kv/txn
        json:
          compare: [{key: '{key|base64}', target: VALUE, value: '{expected|base64}'}]
          success: [{request_put: {key: '{key|base64}', value: '{value|base64}'}}]
        succeeded: /succeeded
        mismatch: [missing]
ports: [2379]
packages: [etcd-server]
peer_port: 2380
start:
  - exec etcd --name {node} --data-dir {data}/etcd --listen-client-urls http://0.0.0.0:2379
  - --advertise-client-urls http://{node}:2379 --listen-peer-urls http://0.0.0.0:2380
  - --initial-advertise-peer-urls http://{address}:2380 --initial-cluster
  - {each: '{node}=http://{address}:2380', by: ','}
