# SPDX-License-Identifier: Apache-2.0
id: steps
provider: local
system: {name: mine, client: python3 client.py, capabilities: [register], ports: [7000], status: true, deletes: true, value_bytes_max: 4096, start: exec mydb}
workload: {name: register, deleted_keys: 2, value_bytes: 100}
steps:
  - {ask: read, args: {key: 1}, node: primary, label: first}
  - {load: 50}
  - {fault: partition, target: primary, label: cut}
  - {failover: primary}
  - {ask: write, args: {key: 2}, from: {value: [first, value]}, node: former-primary, optional: true, after: 1s}
  - {heal: cut}
