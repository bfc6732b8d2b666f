# SPDX-License-Identifier: Apache-2.0
# As ../nats, but a message is acknowledged when it is on the disks of a majority.
# Debian 12's server does not know the setting, and loses messages in other ways:
#   name: nats-synced
#   binary: PATH/nats-server   # 2.10.27 or later, Debian 13's for example
name: nats-synced
description: NATS JetStream with an fsync before each acknowledgement
protocol: {name: nats, stream: r, create: false}
capabilities: [set, api]
packages: [nats-server]
files: {/data/opt/start-nats: ../nats/start.sh}
ports: [4222]
recovery_s: 45
peer_port: 6222
data: ['jetstream/$G/streams/r/msgs/*.blk']
install: sh /data/opt/start-nats need 2.10.27
start:
  - exec sh /data/opt/start-nats run-synced {node} {data} {cluster} {address}
  - each: '{address}'
setup:
  - sh /data/opt/start-nats create-stream
  - each: '{address}'
actions:
  step-down: {run: sh /data/opt/start-nats step-down, target: one-backup} # one node alone cannot
status: true
promises: [positions]
