# SPDX-License-Identifier: Apache-2.0
id: patroni-clock
description: >-
  PostgreSQL with Patroni, strictly synchronous, keeps each commit that it
  acknowledged under wrong clocks.
system: patroni-strict
workload:
  name: set
  clients: 8
  rate: 20
nodes: 3
# Patroni sleeps for as long as its clock jumped back (tests/real-bugs/CAUSES.md).  Jumps of
# 20 s outlast its lock, and leave time in which it serves.
nemesis:
  start_after: 5s
  interval: 15s
  faults:
    - {fault: clock-bump, target: primary, step: 20000, duration: 4s}
    - {fault: clock-bump, target: random-subset, step: -20000, duration: 4s}
    - {fault: clock-strobe, target: primary, duration: 4s}
    - {fault: clock-drift, target: primary, duration: 6s}
    - {fault: clock-freeze, target: primary, duration: 4s}
window: 75s
evidence:
  operations: 60
  faults: 2
  primary_hits: 1
