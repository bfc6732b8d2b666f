# SPDX-License-Identifier: Apache-2.0
# The suite of the gates that ran in two parts.
id: parts
provider: local
release: true
runs:
  - scenario: {id: first, window: 1s, workload: {name: register, clients: 1, rate: 40, keys: 1}}
  - scenario: {id: second, window: 1s, workload: {name: register, clients: 1, rate: 40, keys: 1}}
  - scenario: {id: third, window: 1s, workload: {name: register, clients: 1, rate: 40, keys: 1}}
