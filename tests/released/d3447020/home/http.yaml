# SPDX-License-Identifier: Apache-2.0
id: http
provider: local
seed: 1
runs:
  - scenario: {id: jobs, system: ./mail, workload: {name: jobs, clients: 2, rate: 20}, window: 2s}
