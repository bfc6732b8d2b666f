# SPDX-License-Identifier: Apache-2.0
# Rows whose signatures name their anomaly. signatures-known.yaml accepts them all.
id: signatures
provider: local
seed: 1
runs:
  - scenario:
      id: register-lose
      system: {name: ./faulty, env: {BUG: lose}}
      workload: {name: register, clients: 1, rate: 40, keys: 1, weights: {read: 2, write: 1}}
      window: 1s
  - scenario:
      id: register-logs
      system: {name: ./faulty, env: {BUG: exception fatal assertion}}
      workload: {name: register, clients: 1, rate: 40, keys: 1}
      window: 1s
  - scenario:
      id: test-command
      system: {name: ./faulty, workloads: {suite: {command: sh faulty/suite.sh}}}
      workload: {name: suite, clients: 1, rate: 2}
      window: 1s
