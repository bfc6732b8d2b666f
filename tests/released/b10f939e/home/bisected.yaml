# SPDX-License-Identifier: Apache-2.0
id: one
provider: local
system: ./faulty
workload: {name: register, clients: 1, rate: 80, keys: 1}
window: 1s
