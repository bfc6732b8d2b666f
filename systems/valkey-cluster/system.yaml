# SPDX-License-Identifier: Apache-2.0
# Valkey Cluster: three shards, each a primary and a replica.  Replication is
# asynchronous, so a failover may lose acknowledged writes
# (https://valkey.io/topics/cluster-spec/, "Write safety").
# Debian 13 has the package.  Elsewhere, name a release in a file:
#   name: valkey-cluster
#   binary: PATH   # a directory with bin/valkey-server and bin/valkey-cli
name: valkey-cluster
description: Valkey Cluster with three shards and asynchronous replication
protocol: {name: redis, topology: cluster, shard_slots: [0, 5461, 10923]}
capabilities: [register, set, kv, counter, api]
deletes: true
packages: [valkey-server]
files: {/data/opt/migrate-slots: migrate-slots.sh}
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
  repl-backlog-size: [10mb, 16kb]
  repl-diskless-sync: ['yes', 'no']
  repl-diskless-load: [disabled, swapdb]
  aof-use-rdb-preamble: ['yes', 'no']
  auto-aof-rewrite-min-size: [64mb, 16kb]
  io-threads: [1, 2]
start:
  - exec valkey-server --port {client_port} --protected-mode no --dir {data}
  - --appendonly yes --appendfsync always --save '' --repl-diskless-sync-delay 0
  - --cluster-enabled yes --cluster-node-timeout {cluster-node-timeout}
  # Redirects then name a node.
  - --cluster-announce-hostname {node} --cluster-preferred-endpoint-type hostname
  - --cluster-require-full-coverage {cluster-require-full-coverage}
  - --repl-backlog-size {repl-backlog-size} --repl-diskless-sync {repl-diskless-sync}
  - --repl-diskless-load {repl-diskless-load} --aof-use-rdb-preamble {aof-use-rdb-preamble}
  - --auto-aof-rewrite-min-size {auto-aof-rewrite-min-size} --io-threads {io-threads}
init:
  - valkey-cli --cluster create
  - each: '{address}:{client_port}'
  - --cluster-replicas 1 --cluster-yes
version: valkey-server --version
actions:
  migrate-slots: {run: sh /data/opt/migrate-slots valkey-cli, target: primary}
  failover: {run: valkey-cli -e cluster failover, target: one-backup}
  rewrite-aof: valkey-cli -e bgrewriteaof
