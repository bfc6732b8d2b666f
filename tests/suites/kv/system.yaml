# SPDX-License-Identifier: Apache-2.0
name: kv
client: 'false'
capabilities: [register]
tolerates: [crash, pause, partition]
files:
  /data/opt/server: server
ports: [7000]
peer_port: 7001
status: true
data: ['wal']
start: exec /data/opt/server
