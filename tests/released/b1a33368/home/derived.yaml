# SPDX-License-Identifier: Apache-2.0
# Assumed: start 2.0 s, no failover, 400 operations/s; 'ordeal plan --measure' measures them, as a gate does.
id: ci
description: "Each class of faults and each workload once, briefly. For each change."
release: false
system: ./one-workload.yaml
provider: local
nodes: 1
runs:
  - scenario:
      id: faulty-register-canary
      workload:
        name: register
        clients: 8
        rate: 40
        reader_percent: 25
        impatient_percent: 25
        weights: {read: 60, write: 40}
      window: 18s
      evidence: {operations: 9, faults: 1}
      nemesis:
        beyond_budget: true
        budget: {nodes_down: all}
        faults:
          - {fault: data-rollback, target: all, at: 2s, duration: 7s, age: 4s}
    canary: rolled all nodes back to a backup
  - scenario:
      id: faulty-register-crash
      workload: {name: register, clients: 8, rate: 40, reader_percent: 25, impatient_percent: 25}
      window: 18s
      evidence: {operations: 9, faults: 1, window_operations: 10}
      nemesis:
        flip_flop:
          period: 7s
          faults:
            - {fault: kill, target: all, duration: 1s}
            - {fault: kill, target: one, duration: 4s}
            - {fault: stop, target: one, timeout: 60s, duration: 1s}
        budget: {nodes_down: all}
        start_after: 2s
    class: crash
    min_window: 18s
  - scenario:
      id: faulty-register-none
      workload: {name: register, clients: 8, rate: 40, reader_percent: 25, impatient_percent: 25}
      window: 8s
      evidence: {operations: 4, faults: 0}
    class: none
    min_window: 8s
