# SPDX-License-Identifier: Apache-2.0
# NATS JetStream: one stream with a copy on each node, in which the last message
# of a subject is the value of its key.
name: nats
description: NATS JetStream with its default fsync interval
protocol: {name: nats, stream: r, create: false}
capabilities: [register, set, log, api]
packages: [nats-server]
files: {/data/opt/start-nats: start.sh}
ports: [4222]
recovery_s: 45
peer_port: 6222
data: ['jetstream/$G/streams/r/msgs/*.blk']
start:
  - exec sh /data/opt/start-nats run {node} {data} {cluster} {address}
  - each: '{address}'
setup:
  - sh /data/opt/start-nats create-stream
  - each: '{address}'
actions:
  step-down: {run: sh /data/opt/start-nats step-down, target: one-backup} # one node alone cannot
status: true
promises: [positions]
