# SPDX-License-Identifier: Apache-2.0
# Every key of a scenario, and every key of a schedule.
id: every-key
description: what a person may write
system:
  name: replica
  arguments: [--election-timeout-ms, "500"]
  preload: /usr/lib/libeatmydata.so
provider: libvirt
workload:
  name: reservation_contention
  clients: 4
  rate: 50.5
  resources: 8
  holders: 4
  ttl_min: 8
  ttl_max: 16
  tick_every: 4
  tick_spacing_ms: 250
  duplicate_percent: 5
  reader_percent: 10
  stray_percent: 3
  window_slots: 384
  attempt_timeout_ms: 1000
  give_up_ms: 20000
  weights: {reserve: 9, reserve_bundle: 1, confirm: 3, release: 3, revoke: 1,
            reclaim: 1, read_resource: 2, read_lease: 2, read_elsewhere: 1,
            read_any: 1, read_fenced: 1, read_own: 1, read_handed: 1, repeat: 1,
            reuse: 1, reuse_late: 1, stale: 1, tick: 1}
nodes: 5
window: 4m
memory_mib: 192
vcpus: 1
data_disk_mib: 256
capture: all
links: {rate: 200mbit, queue: 100ms, delay: 1ms, jitter: 1ms}
evidence:
  operations: 100
  faults: 3
  primary_hits: 1
  unknown_attempts: 1
  leader_changes: 1
expect: stale_read
failure: clock_jump
nemesis:
  start_after: 3s
  jitter: 0.2
  max_concurrent: 3
  beyond_budget: true
  budget: {nodes_down: majority, durability: all}
  share_nodes:
    - [partition, pause]
    - [kill, clock-bump, disk-slow]
  phases:
    - name: calm
      length: 10s
    - length: 60s
      tracks:
        - rate: 10
          faults:
            - {fault: kill, target: primary, weight: 3, duration: 1s}
            - {fault: stop, weight: 1, duration: [1s, 2s]}
        - start_after: 5s
          flip_flop:
            period: 4s
            faults:
              - {fault: partition, target: primary}
              - {fault: pause, target: one-backup}
    - length: 60s
      interval: 12s
      jitter: 0
      faults:
        - {fault: kill, target: majority, at: [2s, 12s], duration: 1s}
        - {fault: pause, target: random-subset, at: 20s, duration: 1s}
        - {fault: net-drop, target: "[n1, n3]", at: 30s, duration: 1s}
        - {fault: clock-bump, target: backups, at: 40s, duration: 1s}
        - {fault: cpu-pressure, target: minority, at: 50s, duration: 1s}
    - length: 60s
      stagger: {fault: kill, target: all, step: 4s, duration: 2s, order: given}
    - faults:
        - fault: pause
          target: event
          duration: 500ms
          on: {event: invoke, function: reserve, process: 1, node: n1,
               after: 5ms, every: 50, limit: 4}
        - {fault: partition, target: primary, on: {fault: kill, step: proved_healed}}
        - {fault: kill, target: primary, on: {system: view-change, limit: 3}}
        - {fault: vm-pause, target: event, on: {system: new-primary}}
        - {fault: disk-slow, target: one, on: {system: snapshot-transfer}}
        - {fault: net-delay, delay: 100ms, target: n2, on: {system: recovery}}
        - {fault: disk-stall, target: n2, on: {system: restart}}
