# SPDX-License-Identifier: Apache-2.0
id: rabbitmq-mirrored-partition
description: >-
  A node of RabbitMQ is cut off from the others for 20 s, while clients reach all of
  them: mirrored queues lose messages that were confirmed (docs/FOUND.md).
system: rabbitmq-mirrored
workload:
  name: queue
  clients: 8
  rate: 40
  weights: {enqueue: 9, dequeue: 1}
nodes: 3
nemesis:
  start_after: 5s
  faults:
    # If n1 is isolated, it may hang in autoheal's restart, and the queue cannot be
    # drained. That resembles https://github.com/rabbitmq/rabbitmq-server/issues/4241.
    - fault: partition
      target: n3
      shape: isolate
      at: 5s
      duration: 20s
window: 40s
expect: total-queue
evidence:
  operations: 100
  faults: 1
