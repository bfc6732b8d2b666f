# SPDX-License-Identifier: Apache-2.0
# What Consul does by design, as known findings (docs/FOUND.md). All are suspects.
- signature: 'logged error: failed to get log: index=# error="log not found"'
  faults: [] # it needs none
  link: https://github.com/hashicorp/raft/blob/v1.1.2/replication.go#L209
  note: a follower needs entries that were compacted, so the leader sends a snapshot
- signature: 'logged error: failed to take snapshot: error="nothing new to snapshot"'
  faults: [] # it needs none
  link: https://github.com/hashicorp/raft/blob/v1.1.2/api.go#L54
  note: no entry was applied since the server started
