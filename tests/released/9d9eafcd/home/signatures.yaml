# SPDX-License-Identifier: Apache-2.0
# A row for each form of signature. signatures-known.yaml accepts them all.
id: signatures
provider: local
seed: 1
runs:
  - scenario:
      id: register-lose
      system: {name: ./faulty, env: {BUG: lose}}
      workload: {name: register, clients: 1, rate: 60, keys: 1, weights: {read: 2, write: 1}}
      window: 1s
  - scenario:
      id: register-invent
      system: {name: ./faulty, env: {BUG: invent}}
      workload: {name: register, clients: 1, rate: 60, keys: 1, weights: {read: 2, write: 1}}
      window: 1s
  - scenario:
      id: register-deny
      system: {name: ./faulty, env: {BUG: deny}}
      workload: {name: register, clients: 1, rate: 60, keys: 4, weights: {read: 3, write: 1}}
      window: 1s
  - scenario:
      id: register-exit
      system: {name: ./faulty, env: {BUG: exit}}
      workload: {name: register, clients: 1, rate: 60, keys: 1, weights: {read: 2, write: 1}}
      window: 1s
  - scenario:
      id: register-logs
      system: {name: ./faulty, env: {BUG: exception fatal assertion}}
      workload: {name: register, clients: 1, rate: 60, keys: 1, weights: {read: 2, write: 1}}
      window: 1s
  - scenario:
      id: set-lose
      system: {name: ./faulty, env: {BUG: lose}}
      workload: {name: set, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: set-invent
      system: {name: ./faulty, env: {BUG: invent}}
      workload: {name: set, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: set-deny
      system: {name: ./faulty, env: {BUG: deny}}
      workload: {name: set, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: set-duplicate
      system: {name: ./faulty, env: {BUG: duplicate}}
      workload: {name: set, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: queue-lose
      system: {name: ./faulty, env: {BUG: lose}}
      workload: {name: queue, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: queue-invent
      system: {name: ./faulty, env: {BUG: invent}}
      workload: {name: queue, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: queue-duplicate
      system: {name: ./faulty, env: {BUG: duplicate}}
      workload: {name: queue, clients: 1, rate: 60, keys: 1}
      window: 1s
  - scenario:
      id: bank-negative
      system: {name: ./faulty, env: {BUG: negative}}
      workload: {name: bank, clients: 1, rate: 60}
      window: 1s
  - scenario:
      id: bank-invent
      system: {name: ./faulty, env: {BUG: invent}}
      workload: {name: bank, clients: 1, rate: 60}
      window: 1s
  - scenario:
      id: unique_ids-duplicate
      system: {name: ./faulty, env: {BUG: duplicate}}
      workload: {name: unique_ids, clients: 1, rate: 60}
      window: 1s
  - scenario:
      id: own-checker
      system: {name: ./faulty, workloads: {register: {checker: sh faulty/checker.sh}}}
      workload: {name: register, clients: 1, rate: 20, keys: 1}
      window: 1s
  - scenario:
      id: test-command
      system: {name: ./faulty, workloads: {suite: {command: sh faulty/suite.sh}}}
      workload: {name: suite, clients: 1, rate: 2}
      window: 1s
  - scenario:
      id: roles
      system: ./shop
      workload: {name: payments, clients: 1, rate: 20}
      window: 1s
  - scenario:
      id: image
      system: ./imaged
      workload: {name: register, clients: 1, rate: 20, keys: 1}
      window: 3s
      nemesis: {start_after: 0s, budget: {nodes_down: all}, faults: [{fault: kill, at: 300ms, duration: 100ms}]}
