# SPDX-License-Identifier: Apache-2.0
# What 'ordeal hunt' draws from (docs/HUNT.md), beside the kinds of presets.yaml. That
# file explains the choices and scaled times.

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
