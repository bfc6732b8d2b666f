# SPDX-License-Identifier: Apache-2.0
# ZooKeeper as most programs ask it: each node answers reads from what it has, which
# may be old (docs/FOUND.md).
name: zookeeper-plain
description: ZooKeeper with local reads, which may be stale
protocol: {name: zookeeper, sync: false}
capabilities: [register, set]
packages: [libzookeeper-java, libslf4j-java, openjdk-17-jre-headless]
memory_mib: 384
files: {/data/opt/start-zookeeper: ../zookeeper/start.sh}
ports: [2181]
recovery_s: 90
peer_port: 2888
data: ['version-2/log.*']
knobs:
  snapCount: [100000, 1000, 100, 10]
  preAllocSize: [65536, 64] # KiB
  commitLogCount: [500, 50, 5]
  maxBatchSize: [1000, 10, 1]
install:
  - SETTINGS='snapCount={snapCount} preAllocSize={preAllocSize} commitLogCount={commitLogCount} maxBatchSize={maxBatchSize}'
  - sh /data/opt/start-zookeeper install {data} {node}
  - each: '{address}'
start: exec sh /data/opt/start-zookeeper start {data}
setup: until echo srvr | timeout 4 busybox nc 127.0.0.1 2181 | grep -q Mode; do sleep 0.5; done; sync
status: true
# ZOOKEEPER-5051: a standalone server logs this if Ordeal asks for its status as it starts.
ignore: [ZKDatabase.removeCnxn]
promises: [eventual, positions]
