# SPDX-License-Identifier: Apache-2.0
# Redis with Sentinel: n1 is the first primary, the others are its replicas; on each
# node a sentinel.  It promises nothing: an acknowledged write may be lost when
# another node becomes primary (https://redis.io/docs/reference/cluster-spec/,
# "Redis Sentinel": asynchronous replication).
name: redis
description: Redis with Sentinel and asynchronous replication
protocol: redis
capabilities: [register, kv, log, api]
deletes: true
packages: [redis-tools]  # has the server, too; redis-server would start one here
files: {/data/opt/start-redis: start.sh}
ports: [6379]
recovery_s: 45
status: true
promises: [one_primary]
data: [appendonlydir/*]
install:
  - ln -sf "$(command -v redis-check-rdb)" /data/opt/redis-server;
  - ln -sf "$(command -v redis-check-rdb)" /data/opt/redis-sentinel;
  - sh /data/opt/start-redis configure {data} {node} {address}
  - each: '{address}'
knobs:
  repl-backlog-size: [1mb, 16kb]
  repl-diskless-sync: ['yes', 'no']
  aof-use-rdb-preamble: ['yes', 'no']
start:
  - exec /data/opt/redis-server {data}/redis.conf --repl-backlog-size {repl-backlog-size}
  - --repl-diskless-sync {repl-diskless-sync} --aof-use-rdb-preamble {aof-use-rdb-preamble}
actions:
  rewrite-aof: printf 'BGREWRITEAOF\r\n' | busybox nc -w 1 127.0.0.1 6379 | grep -q '^+'
  save: printf 'BGSAVE\r\n' | busybox nc -w 1 127.0.0.1 6379 | grep -q '^+'
services:
  sentinel:
    start: exec /data/opt/redis-sentinel {data}/sentinel.conf
    ports: [26379]
setup: # sentinels find replicas by and by; until then none of these becomes primary
  - sh /data/opt/start-redis wait {data}
  - each: '{address}'
