# SPDX-License-Identifier: Apache-2.0
# The cluster of ../valkey-cluster, with Redis 7.0 or later.
name: redis-cluster
description: Redis Cluster with three shards and asynchronous replication
protocol: {name: redis, topology: cluster, shard_slots: [0, 5461, 10923]}
capabilities: [register, set, kv, counter, api]
deletes: true
packages: [redis-tools]  # has the server, too; redis-server would start one here
files: {/data/opt/migrate-slots: ../valkey-cluster/migrate-slots.sh}
roles:
  server: {count: 6}
ports: [6379]
recovery_s: 45
peer_port: 16379
status: true
data: [appendonlydir/*]
timeouts: [cluster-node-timeout]
knobs:
  cluster-node-timeout: [2000, 700]
  cluster-require-full-coverage: ['yes', 'no']
  repl-backlog-size: [1mb, 16kb]
  repl-diskless-sync: ['yes', 'no']
  aof-use-rdb-preamble: ['yes', 'no']
install: ln -sf "$(command -v redis-check-rdb)" /data/opt/redis-server
start:
  - exec /data/opt/redis-server --port {client_port} --protected-mode no --dir {data}
  - --appendonly yes --appendfsync always --save '' --repl-diskless-sync-delay 0
  - --cluster-enabled yes --cluster-node-timeout {cluster-node-timeout}
  - --cluster-announce-hostname {node} --cluster-preferred-endpoint-type hostname
  - --cluster-require-full-coverage {cluster-require-full-coverage}
  - --repl-backlog-size {repl-backlog-size} --repl-diskless-sync {repl-diskless-sync}
  - --aof-use-rdb-preamble {aof-use-rdb-preamble}
init:
  - redis-cli --cluster create
  - each: '{address}:{client_port}'
  - --cluster-replicas 1 --cluster-yes
version: /data/opt/redis-server --version
actions:
  migrate-slots: {run: sh /data/opt/migrate-slots redis-cli, target: primary}
  failover: {run: redis-cli -e cluster failover, target: one-backup}
  rewrite-aof: redis-cli -e bgrewriteaof
