# SPDX-License-Identifier: Apache-2.0
name: consul
protocol:
  name: http
  status: {path: /v1/agent/self, role: /Stats/raft/state}
  requests:
    register:
      read:
        path: /v1/kv/{key}?consistent
        value: /0/Value
        decode: base64
        version: /0/ModifyIndex
        absent: [404]
      write: {method: PUT, path: '/v1/kv/{key}', body: '{value}', succeeded: body}
      cas: {method: PUT, path: '/v1/kv/{key}?cas={version}', body: '{value}', succeeded: body}
      delete: {method: DELETE, path: '/v1/kv/{key}'}
binary: ./consul
ports: [8500]
peer_port: 8300
start:
  - exec consul agent -server -bootstrap-expect {node_count} -node {node} -data-dir {data}
  - -bind {address} -client 0.0.0.0 -hcl 'disable_update_check = true performance { raft_multiplier = 1 }'
  - each: -retry-join {address}
setup: until consul kv put ready 1; do sleep 1; done
