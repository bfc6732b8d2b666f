# SPDX-License-Identifier: Apache-2.0
# RabbitMQ with classic queues, mirrored on all nodes.  Those that a partition cuts
# off go on confirming, and drop what they have when it ends.
name: rabbitmq-mirrored
description: RabbitMQ with classic mirrored queues
protocol: {name: amqp, user: client, password: client, queue_type: classic}
capabilities: [queue]
promises: [at_least_once]
packages: [rabbitmq-server]
memory_mib: 512
files:
  /data/opt/start-rabbitmq: ../rabbitmq/start.sh
  /data/opt/definitions.json: ../rabbitmq/definitions.json
ports: [5672]
peer_port: 25672
install:
  - sh /data/opt/start-rabbitmq install {data} {address}
  - each: '{address}'
start: exec sh /data/opt/start-rabbitmq start {data} {address}
setup:
  - sh /data/opt/start-rabbitmq wait {data} {address}
  - each: '{address}'
# Its processes crash by design when a peer, a socket or a table is gone, also long after a fault.
ignore:
  - '\{error,|nodedown|noproc|noconnection|badrpc|''EXIT''|[ {]ets[:,]'
  - '[{,: ](timeout|shutdown|closed|killed|aborted)([},]|$)'
status: serves # it names no primary
recovery_s: 240 # a killed node needs minutes to start on a busy host
