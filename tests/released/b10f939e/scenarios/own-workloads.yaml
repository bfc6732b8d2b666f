# SPDX-License-Identifier: Apache-2.0
# The keys of services, and of a system's own workloads.
id: own-workloads
workload: files
system:
  name: mine
  client: python3 client.py
  capabilities: [register, kv]
  deletes: true
  ports: [7000]
  start: exec mydb --id {node_number} {node_index} --join {n2.address} --every {snapshot_every}
  init: mydb create-schema
  version: mydb --version
  status: serves
  env:
    LOG_LEVEL: debug
    PEERS: {each: '{node}:{peer_port}', by: ','}
    PASSWORD: {secret: RELEASED_SECRET}
  services:
    sidecar: {start: exec sidecar, stop: sidecar drain, data: ['side/*'], ports: [7001],
              nodes: [n1, n2], hit_by_default: true}
    worker: {process: mydb-worker, nodes: [n1]}
  knobs: {snapshot_every: [10000, 10]}
  actions:
    compact: mydb compact
    step-down: {run: mydb step-down, timeout: 5s, target: one, except: [kv]}
  fatal: ['^BUG: ']
  ignore: ['(?i)in flush_metrics$']
  exits: [3, SIGABRT]
  tolerates: [crash, partition, pause, power, clock, network, disk, membership, upgrade]
  promises: [remembers]
  workloads:
    register: {checker: python3 limits.py}
    files:
      description: no file is lost
      setup: [{function: mkdir, args: {dir: {range: [0, 3]}}}]
      operations:
        put:
          weight: 3
          args: {dir: {range: [0, 3], prefix: d}, name: {unique: true, prefix: file-},
                 mode: {choice: [r, w]}, tags: [7, text], meta: {map: {size: {range: [1, 9]}}}}
        get: {mutation: false, args: {name: {from: put.name}}}
      final: [{function: get, args: {name: {from: put.name}}}]
      checker: python3 checker.py
      model: none
      params: {attempt_timeout_ms: 400, give_up_ms: 5000, stay: 1, impatient_percent: 10,
               impatient_timeout_ms: 100, reader_percent: 10, duplicate_percent: 5,
               weights: {put: 2, get: 1}}
      timeout: 30s
      canary: {function: put, how: replay}
      directory: /tmp
    orders: {generator: python3 generator.py, model: set-full, params: {shops: 3}, canary: false}
    suite: {command: 'pytest --url {address}:{client_port}', inconclusive: [75], parallel: 2,
            timeout: 5m}
