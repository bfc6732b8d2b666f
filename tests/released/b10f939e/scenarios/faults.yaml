# SPDX-License-Identifier: Apache-2.0
# Every fault with every parameter.
id: every-fault
workload: quota
nodes: 5
window: 15m
nemesis:
  beyond_budget: true
  budget: {nodes_down: all, durability: all}
  phases:
    - length: 7m
      interval: 10s
      jitter: 0
      faults:
        - {fault: "null"}
        - {fault: kill}
        - {fault: stop, timeout: 5s}
        - {fault: pause}
        - {fault: crash-point, point: before-reply, nth: 2, within: 5s}
        - {fault: partition, shape: one_way, direction: out}
        - {fault: clock-bump, step: -5000}
        - {fault: clock-strobe, step: 2000, half_period: 250ms}
        - {fault: clock-drift, ppm: -50000}
        - {fault: clock-freeze, grain: 10ms}
        - {fault: disk-fill, reserve: 4096}
        - {fault: file-truncate, file: "*.log", heal: restore, daemon: down, bytes: 100}
        - {fault: file-flip, file: meta, heal: wipe, daemon: running, bits: 3}
        - {fault: file-rollback, file: meta, heal: wipe, daemon: down, bytes: 9, age: 1s}
        - {fault: cpu-pressure, burners: 8}
        - {fault: memory-pressure, leave: 32}
        - {fault: netem, delay: 200ms, jitter: 20ms, loss: 0.2}
        - {fault: net-drop, links: clients, direction: in, shape: group, traffic: client-port}
        - {fault: net-delay, links: all, direction: both, delay: 200ms, jitter: 50ms, distribution: pareto, waiting: drop}
        - {fault: net-loss, links: nodes, direction: out, loss: 0.3, burst: 4}
        - {fault: net-duplicate, links: nodes, direction: both, duplicate: 0.3}
    - interval: 10s
      jitter: 0
      faults:
        - {fault: net-corrupt, links: nodes, direction: both, corrupt: 0.3, fix_checksums: true}
        - {fault: net-reorder, links: nodes, direction: both, reorder: 0.3, hold: 300ms}
        - {fault: net-rate, links: nodes, direction: both, rate: 128000, queue: 500ms}
        - {fault: power-cut, policy: subset, percent: 30, unit: 4096, flush_latency: 20ms}
        - {fault: vm-reset}
        - {fault: vm-nmi}
        - {fault: vm-pause}
        - {fault: vm-link-down}
        - {fault: vm-throttle, percent: 30}
        - {fault: vm-balloon, memory: 100}
        - {fault: vm-rollback, age: 1s}
        - {fault: disk-error, kind: read, rate: 0.5, nth: 10, count: 3, offset: 0, length: 4096}
        - {fault: disk-full, rate: 0.5, nth: 10, count: 3}
        - {fault: disk-slow, kind: flush, delay: 50ms, jitter: 10ms}
        - {fault: disk-stall, kind: write}
        - {fault: disk-lying-flush}
        - {fault: disk-corrupt, path: "/data/replica/log/*.log", block: first}
        - {fault: disk-stale, path: "/data/replica/log/*.log", block: last}
