# SPDX-License-Identifier: Apache-2.0
# Correct servers with idempotency keys.
id: http
provider: local
seed: 1
runs:
  - scenario:
      id: counter
      system: ./remembers.yaml
      workload: {name: counter, clients: 2, rate: 40}
      window: 2s
  - scenario:
      id: reservations
      system: ./seats
      workload: {name: reservations, clients: 4, rate: 40}
      window: 2s
