# SPDX-License-Identifier: Apache-2.0
# One server that flushes each write, so that no failover excuses a forgotten id.
name: redis-idmp
binary: ./release
protocol: {name: redis, deduplicate: true}
capabilities: [log]
nodes: 1
failover: false
tolerates: [crash, pause, network, power]
knobs:
  aof-use-rdb-preamble: ['yes', 'no']
start:
  - exec redis-server --dir {data} --protected-mode no --appendonly yes --appendfsync always
  - --aof-use-rdb-preamble {aof-use-rdb-preamble}
  - --aof-load-corrupt-tail-max-size 1048576 # else it refuses to start after a torn write
actions:
  rewrite-aof: redis-cli bgrewriteaof
