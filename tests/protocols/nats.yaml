# SPDX-License-Identifier: Apache-2.0
name: nats-alone
protocol: nats
packages: [nats-server]
nodes: 1
start: exec nats-server --jetstream --store_dir {data}
failover: false
