# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
ports: [8500]
protocol:
  name: http
  status: {path: /v1/agent/self, role: /Stats/raft/state, commit: /Stats/raft/commit_index, applied: /Stats/raft/applied_index, digest: /Stats/digest}
  requests:
    register:
      read: {path: '/v1/kv/{key}?consistent', value: /0/Value, decode: base64, version: /0/ModifyIndex, absent: [404]}
      write: {method: PUT, path: '/v1/kv/{key}', body: '{value}', succeeded: body, fail: [403, 429]}
      cas: {method: PUT, path: '/v1/kv/{key}?cas={version}', body: '{value}', succeeded: body}
      delete: {method: DELETE, path: '/v1/kv/{key}'}
