# SPDX-License-Identifier: Apache-2.0
# The KV store of Consul's servers, which use Raft.  Reads ask for the mode "consistent":
# those of the default mode may be stale.  Debian has no package; name the program in a file:
#   name: consul
#   binary: PATH   # consul, or a directory with bin/consul
name: consul
description: Consul's KV store with consistent reads
protocol:
  name: http
  status:
    path: /v1/agent/self
    succeeded: /Stats/consul/leader_addr # empty while it knows no leader
    role: /Stats/raft/state
    term: /Stats/raft/term
    commit: /Stats/raft/commit_index
  # No status is a definite error: 500 stands for "No cluster leader", but also for
  # "leadership lost while committing log".
  requests:
    register:
      read:
        path: /v1/kv/register/{key}?consistent
        value: /0/Value
        decode: base64
        version: /0/ModifyIndex
        absent: [404]
      write: {method: PUT, path: '/v1/kv/register/{key}', body: '{value}', succeeded: body}
      cas: {method: PUT, path: '/v1/kv/register/{key}?cas={version}', body: '{value}', succeeded: body}
      delete: {method: DELETE, path: '/v1/kv/register/{key}', succeeded: body}
    set: # a prefix
      add: {method: PUT, path: '/v1/kv/set/{key}/{value}', body: '{value}', succeeded: body}
      read: {path: '/v1/kv/set/{key}/?keys&consistent', value: /*, match: '([^/]*)$', absent: [404]}
capabilities: [register, set]
deletes: true
ports: [8500]
recovery_s: 45
peer_port: 8300
status: true
data: [raft/raft.db]
install: >-
  command -v consul >/dev/null || { echo "there is no consul, and Debian has none:
  set 'binary:' to Consul's program (docs/FOUND.md)" >&2; exit 1; }
knobs:
  raft_multiplier: [1, 2] # its manual recommends 1 for production
  raft_snapshot_threshold: [16384, 100, 10]
  raft_snapshot_interval: [30s, 1s]
  raft_trailing_logs: [10000, 10]
start:
  - exec consul agent -server -bootstrap-expect {node_count} -node {node} -data-dir {data}
  - -bind {address} -client 0.0.0.0 -dns-port -1
  - -hcl 'disable_update_check = true'
  # Otherwise an outage changes the size of the quorum.
  - -hcl 'autopilot { cleanup_dead_servers = false }'
  - -hcl 'performance { raft_multiplier = {raft_multiplier} }'
  - -hcl 'raft_snapshot_threshold = {raft_snapshot_threshold}'
  - -hcl 'raft_snapshot_interval = "{raft_snapshot_interval}"'
  - -hcl 'raft_trailing_logs = {raft_trailing_logs}'
  - -retry-interval 1s
  - each: -retry-join {address}
init: until consul kv put ready 1; do sleep 0.5; done
version: consul version
actions:
  snapshot: {run: consul snapshot save /run/consul.snap, target: primary}
  reload: consul reload
memory_mib: 384
