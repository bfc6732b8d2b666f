# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: nats, token: {secret: RELEASED_SECRET}, stream: things, create: false}
