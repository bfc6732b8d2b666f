# SPDX-License-Identifier: Apache-2.0
# The fault presets of run, gate and hunt (docs/dev/EXTENDING.md#adding-a-preset).

# A kind is one way to disturb a system. Hunts draw kinds by weight, in this order.
#   entry      An entry of a schedule (docs/reference/FAULTS.md), with choices. Of a list,
#              a hunt draws one item, and a run or a gate takes the first.
#              {T: [a, b]} is from a to b times the failover time, log-uniform, and {T: a}
#              is exact. It stays within 'min' and 'max' ms; with 'unit: number' it is a
#              number of ms. Runs and gates leave such a parameter at its default.
#   fallback   replaces the entry where the provider cannot inject it.
#   targets    stress a protocol most. A hunt mostly uses them, if the entry has no target.
#   alone      No other fault may overlap it.
#   min_nodes, except   limit it to larger clusters, and spare these workloads.
kinds:
  kill: {weight: 12, targets: [primary, primary, one-backup, backups, all], entry: {fault: kill}}
  stop: {weight: 2, entry: {fault: stop, timeout: 60s}}
  pause: {weight: 7, targets: [primary, primary, backups], entry: {fault: pause}}
  thread-stall: {weight: 4, targets: [primary, primary, all], entry: {fault: thread-stall, longest: [30ms, 300ms, 1s]}}
  isolate: {weight: 14, min_nodes: 2, targets: [primary], entry: {fault: net-drop}, fallback: {fault: partition}}
  one-way:
    min_nodes: 2
    weight: 5
    targets: [primary]
    entry: {fault: net-drop, direction: [in, out]}
    fallback: {fault: partition, shape: one_way, direction: [in, out]}
  split:
    min_nodes: 2
    weight: 4
    entry: {fault: net-drop, target: all, shape: [halves, bridge, majorities-ring, majority, random]}
    fallback: {fault: partition, target: all, shape: [halves, bridge, majorities-ring, majority, random]}
  power-cut:
    weight: 10
    targets: [all, all, majority]
    entry: {fault: power-cut, policy: [drop, drop, torn-tail, prefix, subset, tear]}
    fallback: [{fault: vm-kill}, {fault: vm-reset}]
  vm-evict: {weight: 2, targets: [primary, one], entry: {fault: vm-evict}}
  vm-pause: {weight: 3, targets: [primary], entry: {fault: vm-pause}}
  vm-migrate: {weight: 2, targets: [primary, one], entry: {fault: vm-migrate}}
  unplug: {weight: 2, min_nodes: 2, targets: [primary], entry: {fault: vm-link-down}, fallback: {fault: vm-unplug}}
  clock:
    weight: 6
    targets: [primary]
    entry:
      - {fault: clock-bump, step: {T: [2, 60], min: 1000, unit: number}}
      - {fault: clock-bump, step: {T: [2, 60], min: 1000, unit: number, negative: true}}
      - {fault: clock-bump, step: {T: [2, 60], min: 1000, unit: number, negative: true}}
      - {fault: clock-freeze}
      - {fault: clock-strobe}
  delay:
    min_nodes: 2
    weight: 4
    entry: {fault: net-delay, direction: [both, in, out], delay: {T: [0.1, 3], min: 50, max: 2000}}
    fallback: {fault: netem, delay: {T: [0.1, 3], min: 50, max: 2000}}
  flaky:
    min_nodes: 2
    weight: 2
    entry: [{fault: net-loss, loss: [0.1, 0.3, 0.6]}, {fault: net-reorder, reorder: 0.3}, {fault: net-duplicate, duplicate: 0.3}]
    fallback: {fault: netem, loss: [0.1, 0.3, 0.6]}
  hold: {weight: 5, min_nodes: 2, targets: [primary], entry: {fault: net-hold, direction: [both, in, out, out], connections: [all, open], frames: [all, data]}}
  client-cut: {weight: 2, except: [lock], targets: [primary, one], entry: {fault: net-drop, links: clients}}
  reset: {weight: 2, min_nodes: 2, entry: [{fault: net-reset}, {fault: net-drop-next, count: [1, 3]}], fallback: {fault: net-reset, links: clients}}
  lost-response: {weight: 2, entry: {fault: net-drop-response, loss: [0.1, 0.4], then: [reset, silence]}}
  slow-disk:
    weight: 2
    entry: [{fault: disk-stall}, {fault: disk-slow, delay: {T: [0.02, 0.5], min: 10, max: 5000}}]
    fallback: {fault: fs-freeze}
  slow-io: {weight: 2, entry: {fault: io-delay}}
  downstream-drop-response: {weight: 8, entry: {fault: downstream-drop-response, target: all, rate: [0.3, 0.05, 1]}}
  downstream-error: {weight: 5, entry: {fault: downstream-error, target: all, status: [503, 429], rate: [0.3, 0.05, 1]}}
  downstream-slow: {weight: 5, entry: {fault: downstream-slow, target: all, rate: [0.05, 0.01, 1]}}
  address-change: {weight: 4, targets: [primary, one, all], entry: {fault: address-change}}
  address-swap: {weight: 2, min_nodes: 2, entry: {fault: address-change, target: [majority, all], swap: true}}
  member-replace: {weight: 2, alone: true, min_nodes: 3, entry: {fault: member-replace, target: [one, primary]}}
  upgrade: {weight: 3, alone: true, entry: {fault: upgrade, target: [one, primary]}}
  disk-error: {weight: 4, entry: [{fault: disk-error, target: one, kind: [write, flush]}, {fault: disk-fill, target: one}]}
  io-error: {weight: 4, entry: {fault: io-error, error: [EIO, ENOSPC]}}
  corrupt: {weight: 4, entry: [{fault: file-truncate, target: one}, {fault: file-flip, target: one}]}
  rollback: {}

# The classes that a system's promises must survive (docs/CI.md). None breaks durability.
# A class lists its kinds, and a kind belongs to the first class that lists it.
#
# Each item is a turn. A gate injects them in this order, and leaves out those that the
# system, its nodes or the provider cannot have. A turn's parameters change the kind's
# first entry; with 'fault' they replace it. Without a duration it outlasts a failover.
#   main       The class is claimed only after this kind, and runs without a list of faults
#              inject it (see 'run' below).
#   stand_in   They take the first possible one of these, if the provider lacks a main kind.
#   min_nodes  The least cluster size, where the fault itself cannot tell.
#   gate       declared: only if the system's 'tolerates' names the class.
#              relayed: only where clients come through the relay, and no switch joins nodes.
#              first: it begins each row, and a run injects it as it is.
#              never: only hunts and --nemesis have it.
#
# The flags of a class:
#   background     Combined rows overlap these classes with the others.
#   alone          It never overlaps another class.
#   between_nodes  A single node need not survive it.
#   optional       Nodes that cannot have it leave no promise untested, unless 'tolerates' names it.
#   each_role      A sparse suite aims it at each role.
#   minority       Its row never takes more nodes down.
#   small_knobs    On local nodes a further row has the least value of each knob, so that
#                  its faults meet snapshots and compactions.
classes:
  crash:
    small_knobs: true
    each_role: true
    kinds:
      - {kind: kill, target: primary, main: true}
      - {kind: kill, target: all, duration: 1s}
      - {kind: kill, target: one}
      - {kind: kill, target: majority, duration: 1s, min_nodes: 3}
      - {kind: stop, target: one, duration: 1s}
      - {kind: stop, target: all, timeout: 2s, duration: 100ms, gate: first, main: true}
  partition:
    small_knobs: true
    each_role: true
    between_nodes: true
    background: true
    kinds:
      - {kind: isolate, fault: partition, target: primary, shape: isolate, main: true}
      - {kind: split, fault: partition, target: minority, shape: halves, min_nodes: 3}
      - {kind: isolate, fault: partition, target: one, shape: isolate}
      - {kind: split, fault: partition, target: all, shape: bridge, min_nodes: 3}
      - {kind: one-way, fault: partition, target: primary, shape: one_way, direction: out}
      - {kind: one-way, fault: partition, target: one, shape: one_way, direction: in}
      - {kind: split, fault: partition, target: all, shape: majorities-ring, min_nodes: 4}
      - {kind: unplug, target: one, min_nodes: 2}
      - {kind: unplug, fault: vm-unplug, target: one, min_nodes: 2}
      - {kind: client-cut, target: one, gate: relayed}
      # A partition that heals delivers late messages too.
      - {kind: hold, gate: never}
  pause:
    each_role: true
    kinds:
      - {kind: pause, target: primary, main: true}
      - {kind: pause, target: one}
      - {kind: pause, target: majority, min_nodes: 3}
      - {kind: vm-pause, target: primary}
      - {kind: vm-pause, target: one}
      - {kind: vm-migrate, target: one, duration: 1s}
      - {kind: thread-stall, gate: never}
  power:
    small_knobs: true
    hint: on SSH hosts, set 'power_off' and 'power_on' in $ORDEAL_SSH, and add 'power' to 'allow'
    kinds:
      - {kind: power-cut, target: all, policy: drop, duration: 1s, main: true}
      - {kind: power-cut, target: all, policy: tear, flush_latency: 20ms, duration: 1s}
      - {kind: power-cut, target: majority, policy: subset, flush_latency: 20ms, duration: 1s, min_nodes: 3}
      - {kind: power-cut, target: primary, policy: drop}
      - {kind: power-cut, fault: vm-kill, target: all, duration: 1s, stand_in: true}
      - {kind: power-cut, fault: vm-reset, target: all, duration: 1s, stand_in: true}
      - {kind: power-cut, fault: vm-kill, target: primary}
      - {kind: vm-evict, target: one, duration: 1s}
  clock:
    background: true
    kinds:
      - {kind: clock, target: primary, main: true}
      - {kind: clock, target: one}
      - {kind: clock, fault: clock-strobe, target: one, duration: 4s}
      - {kind: clock, fault: clock-drift, target: one, duration: 6s}
  network:
    background: true
    kinds:
      - {kind: delay, fault: net-delay, target: one, delay: 200ms, jitter: 150ms, min_nodes: 2}
      - {kind: lost-response, fault: net-drop-response, target: all, loss: 0.2}
      - {kind: hold, fault: net-hold, target: primary, direction: out, connections: open, min_nodes: 2}
      - {kind: reset, target: one, duration: 1s, min_nodes: 2}
      - {kind: flaky, target: one, loss: 0.3, min_nodes: 2}
      - {kind: flaky, fault: net-reorder, target: one, reorder: 0.3, min_nodes: 2}
      - {kind: flaky, fault: net-duplicate, target: one, duplicate: 0.3, min_nodes: 2}
      - {kind: delay, fault: netem, target: one, delay: 200ms, jitter: 150ms, min_nodes: 2}
      - {kind: reset, target: all, links: clients, duration: 1s, gate: relayed}
      - {kind: flaky, fault: netem, target: one, loss: 0.3, min_nodes: 2, gate: relayed}
      - {kind: flaky, fault: net-loss, target: all, links: clients, loss: 0.3, gate: relayed}
  disk:
    hint: local nodes delay file operations instead, if 'tolerates' names the class
    background: true
    optional: true
    kinds:
      - {kind: slow-disk, target: primary}
      - {kind: slow-disk, fault: disk-slow, target: one, delay: 100ms}
      - {kind: slow-disk, target: one}
      - {kind: slow-disk, fault: fs-freeze, target: one}
      # These cannot be proven on a system that writes no file.
      - {kind: slow-io, target: primary, gate: declared}
      - {kind: slow-io, target: one, gate: declared}
      - {kind: slow-io, target: one, delay: 100ms, gate: declared}
  # Only a system with a 'downstream' service has this class.
  downstream:
    background: true
    kinds:
      - {kind: downstream-drop-response, fault: downstream-drop-response, main: true}
      - {kind: downstream-error, fault: downstream-error, status: 503}
      - {kind: downstream-slow, fault: downstream-slow, delay: 1s, rate: 0.2}
      - {kind: downstream-error, fault: downstream-error, status: 429}
  # Only pods, and a system whose 'tolerates' names this class, have it. Some node always
  # keeps running, because a restart makes a daemon resolve its peers again.
  address:
    alone: true
    each_role: true
    optional: true
    kinds:
      - {kind: address-change, target: one, main: true}
      - {kind: address-swap, target: majority, duration: 1s, min_nodes: 3}
      - {kind: address-change, target: primary}
  membership:
    minority: true
    alone: true
    kinds:
      - {kind: member-replace, target: one, min_nodes: 3, main: true}
      - {kind: member-replace, target: primary, min_nodes: 3}
  # With a 'previous' release, harness/run/directed/upgrades.c plans the trials of these two.
  upgrade:
    minority: true
    alone: true
    kinds:
      - {kind: upgrade, fault: release-upgrade, target: all}
      - {kind: upgrade, target: one}
      - {kind: upgrade, target: primary}
  rollback:
    minority: true
    alone: true
    kinds:
      - {kind: rollback, fault: release-rollback, target: all}

# Classes that no system promises to survive. Only --nemesis brings them.
opt_in:
  disk-errors: {kinds: [{kind: disk-error}, {kind: io-error}]}
  corruption: {kinds: [{kind: corrupt}]}

# A run without --nemesis has the main kinds of the 'standard' classes, and --nemesis all
# also those of the 'further' ones. A short run drops the last.
run:
  standard: [crash, partition, pause, power, address]
  further: [clock, membership, downstream]

# More words for --nemesis: Jepsen's, and those of the other commands.
synonyms:
  common: {packet: net-loss, member: member-replace, bitflip: file-flip, truncate: file-truncate}
  run: {none: control, default: all, crash: kill, actions: action}
  suite: {control: none, all: default}

# What --nemesis gives a fault: parameters that it requires, or without which it rarely finds a bug.
defaults:
  # A quorum hides the lost writes of one node.
  power-cut: {target: all, duration: 1s, policy: tear, flush_latency: 5ms}
  release-upgrade: {target: all, duration: 100ms}
  release-rollback: {target: all, duration: 100ms}
  downstream-slow: {target: all}
  downstream-error: {target: all}
  downstream-drop-response: {target: all}
  net-delay: {delay: 200ms}
  net-loss: {loss: 0.3}
  net-duplicate: {duplicate: 0.3}
  net-corrupt: {corrupt: 0.3}
  net-reorder: {reorder: 0.3}
  net-rate: {rate: 1000000}
