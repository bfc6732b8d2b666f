# SPDX-License-Identifier: Apache-2.0
id: every-key-of-append
system: etcd
workload: {name: append, keys: 4, key_writes: 64, hot_percent: 10, stay: 1,
           attempt_timeout_ms: 1000, give_up_ms: 5000, operations_max: 3,
           level: serializable, weights: {mixed: 3, reads: 1}}
