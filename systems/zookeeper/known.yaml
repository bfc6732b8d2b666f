# SPDX-License-Identifier: Apache-2.0
# What ZooKeeper documents, as known findings (docs/FOUND.md).
- signature: ["linearizable: register, stale read", stale_read, "stale_read: wrong state", "stale_read: stale fenced read"]
  faults: [pause]
  link: https://zookeeper.apache.org/doc/r3.10.0/miscellaneous/internals/
  note: sync is not a quorum operation, so a deposed leader serves stale reads
