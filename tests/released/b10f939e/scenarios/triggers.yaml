# SPDX-License-Identifier: Apache-2.0
# The keys of triggers.
id: triggers
system: etcd
provider: local
workload:
  name: register
  cold_keys: 8
  reader_percent: 25
  impatient_percent: 25
  impatient_timeout_ms: 200
  weights: {read: 4, write: 3, cas: 2, cas_old: 1, delete: 1}
window: 5m
disk_model: posix
liveness: quorum
checker: python3 checker.py
tamper: {function: write, how: deny}
nemesis:
  max_concurrent: 3
  wait: 2s
  optional: true
  faults:
    - {fault: kill, target: event, duration: 1ms, wait: 1s, optional: false,
       on: {log: 'voted for * in term', node: backups, nth: 2, every: 3, after: 5ms, limit: 5}}
    - {fault: net-drop, label: cut, target: primary, at: 2s, until: {status: primary}}
    - {fault: pause, target: former-primary,
       on: [{fault: cut, step: healed}, {log: installing snapshot, node: event}]}
    - {fault: kill, target: last-returned, on: {status: step-down}}
    - {fault: kill, target: furthest-behind, on: {status: unreachable, node: '[n1,n3]'}}
    - {fault: pause, target: event, on: {status: backup}, until: {status: term, node: others}}
    - {fault: pause, target: event, on: {status: role}, until: {status: reachable}}
    - {fault: net-reset, target: event, on: {net: connection, port: 2380, side: sender}}
    - {fault: kill, target: event, on: {net: transfer, bytes: 4096, side: receiver}}
    - {fault: power-cut, target: event, policy: torn-tail,
       on: {file: 'wal/*', operation: fsync, multi_sector: true, during: serving}}
    - {fault: kill, target: event,
       on: {file: '*', when: after, during: restart,
            operation: [create, mkdir, write, rename, link, unlink, rmdir, truncate, fallocate]}}
    - {fault: kill, target: event, on: {file: '*', during: first-start}}
    - {fault: net-delay, delay: 50ms, target: n1, at: 4m, duration: end}
