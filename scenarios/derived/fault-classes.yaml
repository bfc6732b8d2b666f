# SPDX-License-Identifier: Apache-2.0
# The classes of faults that a system's promises must survive (docs/CI.md).
# Each entry is one of a schedule (docs/reference/FAULTS.md), the most important first.
# Entries that the system, its nodes or the provider cannot have are left out.
# 'min_nodes' says so where the fault itself cannot.
# An entry without a duration lasts longer than a failover. None of them breaks
# durability. Combined rows overlap the classes with 'background' and those
# without it; a class with 'alone' never overlaps another. A single node need
# not survive a class with 'between_nodes'. A class has the entries under
# 'if_declared', and is a promise on all nodes, only if the system's 'tolerates'
# names it. It has those under
# 'if_relayed' only where clients come through the relay, and no switch joins the
# nodes. A sparse suite aims only the classes with 'each_role' at each role, and
# begins a row with the entries under 'sparse_start', for faults whose turn would not
# come. The row of a class with 'minority' never takes more nodes down.
# On local nodes, the rows of a class with 'small_knobs' have the least value of each
# knob, so that its faults meet snapshots and compactions.
# base/faults/fault-traits.c has each fault's class.
crash:
  small_knobs: true
  each_role: true
  sparse_start:
    - {fault: stop, target: all, timeout: 2s, duration: 100ms}
  faults:
    - {fault: kill, target: primary}
    - {fault: kill, target: all, duration: 1s}
    - {fault: kill, target: one}
    - {fault: kill, target: majority, duration: 1s, min_nodes: 3}
    - {fault: stop, target: one, timeout: 60s, duration: 1s}
partition:
  small_knobs: true
  each_role: true
  between_nodes: true
  background: true
  faults:
    - {fault: partition, target: primary, shape: isolate}
    - {fault: partition, target: minority, shape: halves, min_nodes: 3}
    - {fault: partition, target: one, shape: isolate}
    - {fault: partition, target: all, shape: bridge, min_nodes: 3}
    - {fault: partition, target: primary, shape: one_way, direction: out}
    - {fault: partition, target: one, shape: one_way, direction: in}
    - {fault: partition, target: all, shape: majorities-ring, min_nodes: 4}
    - {fault: vm-link-down, target: one, min_nodes: 2}
    - {fault: vm-unplug, target: one, min_nodes: 2}
  if_relayed:
    - {fault: net-drop, target: one, links: clients}
pause:
  each_role: true
  faults:
    - {fault: pause, target: primary}
    - {fault: pause, target: one}
    - {fault: pause, target: majority, min_nodes: 3}
    - {fault: vm-pause, target: primary}
    - {fault: vm-pause, target: one}
    - {fault: vm-migrate, target: one, duration: 1s}
power:
  small_knobs: true
  hint: on SSH hosts, set 'power_off' and 'power_on' in $ORDEAL_SSH, and add 'power' to 'allow'
  faults:
    - {fault: power-cut, target: all, policy: drop, duration: 1s}
    - {fault: power-cut, target: all, policy: tear, flush_latency: 20ms, duration: 1s}
    - {fault: power-cut, target: majority, policy: subset, flush_latency: 20ms, duration: 1s, min_nodes: 3}
    - {fault: power-cut, target: primary, policy: drop}
    - {fault: vm-kill, target: all, duration: 1s}
    - {fault: vm-reset, target: all, duration: 1s}
    - {fault: vm-kill, target: primary}
    - {fault: vm-evict, target: one, duration: 1s}
clock:
  background: true
  faults:
    - {fault: clock-bump, target: primary}
    - {fault: clock-bump, target: one}
    - {fault: clock-strobe, target: one, duration: 4s}
    - {fault: clock-drift, target: one, duration: 6s}
network:
  background: true
  faults:
    - {fault: net-delay, target: one, delay: 200ms, jitter: 150ms, min_nodes: 2}
    - {fault: net-drop-response, target: all, loss: 0.2}
    - {fault: net-hold, target: primary, direction: out, connections: open, min_nodes: 2}
    - {fault: net-reset, target: one, duration: 1s, min_nodes: 2}
    - {fault: net-loss, target: one, loss: 0.3, min_nodes: 2}
    - {fault: net-reorder, target: one, reorder: 0.3, min_nodes: 2}
    - {fault: net-duplicate, target: one, duplicate: 0.3, min_nodes: 2}
    - {fault: netem, target: one, delay: 200ms, jitter: 150ms, min_nodes: 2}
  if_relayed:
    - {fault: net-reset, target: all, links: clients, duration: 1s}
    - {fault: netem, target: one, loss: 0.3, min_nodes: 2}
    - {fault: net-loss, target: all, links: clients, loss: 0.3}
disk:
  hint: local nodes delay file operations instead, if 'tolerates' names the class
  background: true
  faults:
    - {fault: disk-stall, target: primary}
    - {fault: disk-slow, target: one, delay: 100ms}
    - {fault: disk-stall, target: one}
    - {fault: fs-freeze, target: one}
  # These cannot be proven on a system that writes no file.
  if_declared:
    - {fault: io-delay, target: primary}
    - {fault: io-delay, target: one}
    - {fault: io-delay, target: one, delay: 100ms}
# Only a system with a 'downstream' service has this class.
downstream:
  background: true
  faults:
    - {fault: downstream-drop-response}
    - {fault: downstream-error, status: 503}
    - {fault: downstream-slow, delay: 1s, rate: 0.2}
    - {fault: downstream-error, status: 429}
# Only a system whose 'tolerates' names this class has it. Some node always keeps
# running, because a restart makes a daemon resolve its peers again.
address:
  alone: true
  each_role: true
  faults:
    - {fault: address-change, target: one}
    - {fault: address-change, target: majority, swap: true, duration: 1s, min_nodes: 3}
    - {fault: address-change, target: primary}
  # Pods have the class unasked, and do without it where addresses are fixed.
  if_declared: []
membership:
  minority: true
  alone: true
  faults:
    - {fault: member-replace, target: one, min_nodes: 3}
    - {fault: member-replace, target: primary, min_nodes: 3}
# With a 'previous' release, harness/run/directed/upgrades.c plans the rows of these two.
upgrade:
  minority: true
  alone: true
  faults:
    - {fault: release-upgrade, target: all}
    - {fault: upgrade, target: one}
    - {fault: upgrade, target: primary}
rollback:
  minority: true
  alone: true
  faults:
    - {fault: release-rollback, target: all}
