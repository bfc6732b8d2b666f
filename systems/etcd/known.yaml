# SPDX-License-Identifier: Apache-2.0
# What etcd documents, as known findings (docs/FOUND.md).
- signature: "linearizable: lock, mutual exclusion violation"
  faults: [] # a holder that is slow is enough
  link: https://github.com/etcd-io/etcd/pull/11490
  note: a lock ends with its lease, so it needs a fencing token (workload locked_register)
