# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: redis, topology: cluster, wait: 1, shard_slots: [0, 8192]}
