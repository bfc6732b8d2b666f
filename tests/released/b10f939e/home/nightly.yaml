# SPDX-License-Identifier: Apache-2.0
# It fails on invents.yaml.
id: nightly
provider: local
runs:
  - scenario: {id: row, workload: {name: register, clients: 1, rate: 40, keys: 1}, window: 2s}
