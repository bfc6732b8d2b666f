# SPDX-License-Identifier: Apache-2.0
# Correct servers with protocol: http.
id: http
provider: local
seed: 1
runs:
  - scenario:
      id: register
      system: ./web
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
  - scenario:
      id: without-cas
      system: ./without-cas.yaml
      workload: {name: register, clients: 1, rate: 40, keys: 2}
      window: 1s
  - scenario:
      id: remembers-counter
      system: ./remembers.yaml
      workload: {name: counter, clients: 2, rate: 40}
      window: 3500ms
      nemesis:
        start_after: 0s
        budget: {nodes_down: all}
        faults: [{fault: net-drop-response, target: all, at: 200ms, duration: 1s, loss: 0.3, then: reset}]
  - scenario:
      id: remembers-slots
      system: ./remembers.yaml
      workload: {name: slots, clients: 2, rate: 40}
      window: 3500ms
      nemesis:
        start_after: 0s
        budget: {nodes_down: all}
        faults: [{fault: net-drop-response, target: all, at: 200ms, duration: 1s, loss: 0.3, then: reset}]
