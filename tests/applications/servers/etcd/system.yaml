# SPDX-License-Identifier: Apache-2.0
# A login: etcd's JSON gateway forgets its tokens when it restarts.
name: etcd-login
packages: [etcd-server, etcd-client]
nodes: 1
failover: false
start:
  - exec etcd --data-dir {data}/etcd --listen-client-urls http://0.0.0.0:2379
  - --advertise-client-urls http://{address}:2379 --bcrypt-cost 4 --heartbeat-interval 20 --election-timeout 200
ports: [2379]
init: etcdctl user add root:not-a-secret && etcdctl auth enable
protocol:
  name: http
  login: {path: /v3/auth/authenticate, json: {name: root, password: not-a-secret}, captures: {token: /token}}
  headers: {Authorization: '{token}'}
  status: {path: /health}
  requests:
    register:
      read:
        path: /v3/kv/range
        json: {key: '{key|base64}'}
        value: /kvs/0/value
        decode: base64
        version: /kvs/0/mod_revision
        absent: [missing]
      write: {path: /v3/kv/put, json: {key: '{key|base64}', value: '{value|base64}'}}
      cas:
        path: /v3/kv/txn
        json:
          compare: [{key: '{key|base64}', target: MOD, mod_revision: '{version}'}]
          success: [{request_put: {key: '{key|base64}', value: '{value|base64}'}}]
        succeeded: /succeeded
        mismatch: [missing]
