# SPDX-License-Identifier: Apache-2.0
# The suite of the gate that was killed.
id: suite
description: a known finding, a new one, and rows that pass
provider: local
nodes: 1
seed: 2
runs:
  - scenario:
      id: known
      system: {name: ./faulty, env: {BUG: exception}}
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
  - scenario:
      id: new
      system: {name: ./faulty, env: {BUG: lose}}
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
  - scenario:
      id: passed
      system: ./faulty
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
  - scenario:
      id: interrupted
      system: ./faulty
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 3s
      nemesis:
        start_after: 0s
        budget: {nodes_down: all}
        faults: [{fault: kill, at: 300ms, duration: 100ms}]
    min_window: 3s
    needs: python3
  - scenario:
      id: pending
      system: ./faulty
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
