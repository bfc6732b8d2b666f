# SPDX-License-Identifier: Apache-2.0
id: small-fill
system: ./segments
provider: local
nodes: 1
workload: {name: register, clients: 2, rate: 40, fill: 2000}
window: 1s
