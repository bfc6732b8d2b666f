# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
name: example
description: a small sharded key-value server in Java
# It runs on this host, once for each client, so keep the JVM small.
client: java -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp bin/kv.jar Client
capabilities: [register]         # the workloads that it can serve
packages: [openjdk-17-jre-headless] # Debian 12; on Debian 13 it is openjdk-21-jre-headless
build: ./build.sh                # 'ordeal bisect' runs it for each commit
files:                           # path on each node: file beside this one
  /data/opt/kv.jar: bin/kv.jar   # build.sh writes it
ports: [7000]
# nodes: 1                       # for a server without peers
start:                           # in the foreground; {NAME} is filled in
  - exec java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp /data/opt/kv.jar
  - Server {address} {client_port} {data}/log
  - each: '{address}'
memory_mib: 256                  # of a virtual machine
