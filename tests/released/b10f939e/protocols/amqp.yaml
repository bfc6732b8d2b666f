# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: amqp, vhost: things, queue_type: classic}
