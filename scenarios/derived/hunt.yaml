# SPDX-License-Identifier: Apache-2.0
# What 'ordeal hunt' draws from (docs/HUNT.md). Of a list, one item is drawn.
# {T: [a, b]} is a duration from a to b times the failover time, log-uniform,
# within 'min' and 'max' ms; with 'unit: number' it is a number of ms.

# Kinds of faults. A kind has the class of its fault, unless it names one. A class
# that is not in fault-classes.yaml makes it opt-in.
# 'entry' is an entry of a schedule; 'fallback' replaces it where the
# provider cannot inject it. An entry without a target mostly gets one of
# the kind's 'targets', which are those that stress a protocol most.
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
  # A partition that heals delivers late messages too.
  hold: {class: partition, weight: 5, min_nodes: 2, targets: [primary], entry: {fault: net-hold, direction: [both, in, out, out], connections: [all, open], frames: [all, data]}}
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

# Changes of the load, which sequences use like kinds. A quarter of the swarm's trials
# has one of the 'load_changes'.
loads:
  silence: {entry: {fault: load, rate: none}}
  burst: {entry: {fault: load, rate: max}}
load_changes:
  duration: {T: [0.3, 2]}
  on:
    - {event: ok, every: [10, 40, 150], cooldown: {T: [3, 4]}, limit: 4}
    - {event: unknown, cooldown: {T: [3, 4]}, limit: 4}
    - {status: [primary, reachable, unreachable], cooldown: {T: [3, 4]}, limit: 4}

# The other cluster sizes, in the order in which the hunt tries whether they start.
sizes: ['1', '5', '2', '4', '7', '6']

# The habits of clients, a dimension of the pairs. A workload has a habit if each of these
# parameters lies between the first value and the last.
habits:
  own-node: {stay: [1]}
  sticky: {sticky_percent: [35, 50]}
  readers: {reader_percent: [25, 40, 50]}
  impatient: {impatient_percent: [25, 50, 100]}
  patient: {impatient_percent: [0], reader_percent: [0]}
  long-lived: {keys: [1, 2], key_writes: [500]}
  large-values: {value_bytes: [1000, 5000, 20000]}

# A crash walk needs writes, and clients that do not wait for a crashed node.
walk_workload:
  - {clients: 12}
  - {reader_percent: 10}
  - {weights: {read: 20, write: 70, cas: 10}}
  - {weights: {read: 20, write: 55, cas: 10, delete: 15}}
  - {attempt_timeout_ms: {T: [1, 1], min: 500, max: 5000, unit: number}}

# Some clients stay with an absent node, and the others soon give up on it.
absence_workload:
  - {stay: 1, sticky_percent: 25}
  - {impatient_percent: 50}

# Large values take their time, and only some functions write them.
large_workload:
  - {clients: 6, reader_percent: 0, impatient_percent: 0, attempt_timeout_ms: 10000}
  - {weights: {read: 25, write: 65, cas: 10}}
  - {weights: {get: 25, put: 55, append: 20}, keys: 16}
  - {frozen_keys: 4}

# The targets of any kind; those named twice are twice as likely.
targets: [primary, primary, one, one, one-backup, one-backup, backups, backups,
          majority, all, minority, former-primary, last-returned, furthest-behind]

# Events that every system has, with what the hunt aims at them, in this order.
# The hunt adds log templates and file operations.
events:
  acknowledgement:
    on: {event: ok}
    reactions: [{kind: power-cut, target: all, policy: drop}, {kind: kill, target: primary}, {kind: isolate, target: primary}]
  request:
    on: {event: invoke}
    reactions: [{kind: kill, target: backups}, {kind: pause, target: primary}, {kind: one-way, target: primary}]
  effect:
    on: {call: effect}
    reactions: [{kind: kill}, {kind: pause}, {kind: isolate}, {kind: stop}, {kind: kill, target: others}, {kind: power-cut, target: all, policy: drop}]
  election: {on: {status: primary}}
  step-down: {on: {status: step-down}}
  return: {on: {status: reachable}}
  connection: {on: {net: connection}}
  transfer: {on: {net: transfer}}

# The reactions to all other events. 'on' adds to the trigger.
reactions:
  file:
    - {kind: power-cut, policy: torn-tail, on: {multi_sector: true}}
    - {kind: power-cut, on: {when: before}}
    - {kind: kill, on: {when: after}}
    - {kind: power-cut, on: {when: before}, target: all}
    - {kind: slow-io, on: {when: before}}
    - {kind: power-cut, on: {when: after}}
    - {kind: isolate, on: {when: before}}
    - {kind: io-error, on: {when: before}}
  other:
    - {kind: kill}
    - {kind: isolate}
    - {kind: pause}
    - {kind: power-cut, target: all}
    - {kind: kill, target: primary}
    - {kind: isolate, target: primary}
    - {kind: hold}
    - {kind: power-cut}
    - {kind: clock}

# Each is applied to half of the trials, if the workload has these parameters.
workload:
  - {clients: [4, 12, 16, 24]}
  - {keys: [1, 2, 4, 16]}
  - {cold_keys: [8, 16, 64]}
  - {key_writes: [8, 32, 500]}
  - {stay: 1}
  - {reader_percent: [15, 30, 50]}
  - {impatient_percent: [25, 50, 100], impatient_timeout_ms: {T: [0.15, 1.5], min: 100, max: 5000, unit: number}}
  - {weights: {read: [10, 30, 100], write: [10, 30, 100], cas: [10, 30, 100], cas_old: [0, 10], delete: [0, 10]}}
  - {weights: {get: [10, 30, 100], put: [0, 10, 30], append: [10, 30, 100], delete: [0, 10]}}
  - {weights: {add: [10, 30, 100], read: [10, 30]}}
  - {weights: {mixed: 100, reads: [10, 30, 100]}}

# Slow links stretch every step of a protocol. A third of the trials has the
# first kind, which also slows the start and the final reads. A fifth has the
# second, a fault that lasts as long as the others.
links: {delay: {T: [0.002, 0.02], min: 1, max: 10}}
slow_links: {target: all, at: 0s, delay: {T: [0.05, 0.3], min: 50, max: 500}}
