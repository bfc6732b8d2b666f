# SPDX-License-Identifier: Apache-2.0
id: every-key-of-lease
system: etcd
workload: {name: lease, renew_ms: 200, ttl_ms: 3000, work_ms: 500, late_percent: 5}
