# SPDX-License-Identifier: Apache-2.0
name: redis-alone
protocol: {name: redis, password: {secret: TEST_PASSWORD}}
packages: [redis-tools]
env:
  PASSWORD: {secret: TEST_PASSWORD}
nodes: 1
install: ln -sf "$(command -v redis-check-rdb)" /data/opt/redis-server
start: |
  echo "requirepass $PASSWORD" >/tmp/redis.conf
  exec /data/opt/redis-server /tmp/redis.conf --dir {data} --appendonly yes --appendfsync always
failover: false
