# SPDX-License-Identifier: Apache-2.0
# ZooKeeper: the leader orders all writes, and each node answers reads from what
# it has.  Clients ask for a sync before each read; zookeeper-plain does not.
name: zookeeper
description: ZooKeeper with a sync before each read
protocol: zookeeper
capabilities: [register, append, set, lock, unique_ids]
# Not the package 'zookeeper': it brings a desktop's libraries.
packages: [libzookeeper-java, libslf4j-java, openjdk-17-jre-headless]
memory_mib: 384
files: {/data/opt/start-zookeeper: start.sh}
ports: [2181]
recovery_s: 90
peer_port: 2888
data: ['version-2/log.*']
knobs:
  snapCount: [100000, 1000, 100, 10]
  preAllocSize: [65536, 64] # KiB
  commitLogCount: [500, 50, 5]
  maxBatchSize: [1000, 10, 1]
  tickTime: [500, 125] # ms
timeouts: [tickTime]
install:
  - SETTINGS='snapCount={snapCount} preAllocSize={preAllocSize} commitLogCount={commitLogCount} maxBatchSize={maxBatchSize} tickTime={tickTime}'
  - sh /data/opt/start-zookeeper install {data} {node}
  - each: '{address}'
start: exec sh /data/opt/start-zookeeper start {data}
# Else a power cut may take the first snapshot, without which no log is read.
setup: until echo srvr | timeout 4 busybox nc 127.0.0.1 2181 | grep -q Mode; do sleep 0.5; done; sync
status: true
# ZOOKEEPER-5051: a standalone server logs this if Ordeal asks for its status as it starts.
ignore: [ZKDatabase.removeCnxn]
promises: [positions]
