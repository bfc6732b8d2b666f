# SPDX-License-Identifier: Apache-2.0
# What each workload tests of any system (docs/CI.md), the most important
# first. 'exempt' names the classes of faults that the promise need not survive.
#
# The canary of a workload rolls all nodes back. Where that need not break the
# promise, 'canary' has a 'tamper' (docs/SCENARIOS.md) and says what it 'does'.
# Its 'workload' overrides parameters. 'weak_canary' replaces it for a system
# that names its isolation level. A hunt shares its trials by 'weight' (1),
# and draws no rate above 'rate_max'. In one with 'lasting', no later write hides a loss.
# Half of a hunt's trials have the parameters under 'varied'.
# One with 'timed' waits for TTLs, so its rows keep the gaps between their faults.
register:
  weight: 3
  promise: linearizable reads, writes and CAS
  canary: {workload: {weights: {read: 60, write: 40}}} # a CAS would excuse blind reads
append: {promise: isolation of transactions on lists, weight: 3}
set: {promise: no acknowledged element is lost, weight: 3, lasting: true}
kv: {promise: "linearizable get, put and append", weight: 3}
queue:
  promise: no message is lost or invented
  canary: {workload: {weights: {enqueue: 80, dequeue: 20}}}
counter: {promise: no increment is lost or repeated}
watch:
  weight: 2
  promise: watchers see every write in order
  workload: {name: watch, clients: 8, rate: 40, weights: {write: 75, watch: 10, delete: 10, future: 5}}
rw:
  promise: isolation of transactions on registers
  weak_canary:
    does: reported committed transactions as aborted
    tamper: {function: txn, how: deny}
bank:
  promise: transfers keep the total
  canary:
    does: sent transfers that create money
    tamper: {function: transfer, args: {from: null}}
log: {promise: "no message is lost, moved or skipped", weight: 2}
monotonic: {promise: values only grow}
long_fork:
  promise: reads agree on the order of writes
  canary:
    does: reported committed writes as aborted
    tamper: {function: txn, how: deny}
unique_ids:
  promise: ids are unique
  canary:
    does: repeated ids
    tamper: {function: generate, how: replay}
slots:
  promise: no double allocation of slots
  canary:
    does: granted slots that were taken
    tamper: {function: allocate, how: replay}
reservations:
  weight: 2
  promise: no double allocation of named resources
  canary:
    does: granted resources that were taken
    tamper: {function: reserve, how: replay}
    workload: {keys: 6}
jobs:
  weight: 3
  promise: jobs take effect as often as promised
  workload: {name: jobs, rate: 20}
  canary:
    does: reported accepted jobs as refused
    tamper: {function: submit, how: refuse}
api:
  weight: 4
  promise: replicas, restarts and retries change no response
  workload: {name: api, clients: 2, rate: 20}
  episodes: false # left to other workloads, which can share those trials
  varied: [{part_percent: [40, 70]}]
  canary: false # a trial is insufficient unless its reads show its mutations
reservation_contention: {promise: a resource has one lease, timed: true}
locked_register: {promise: no update under a lock is lost, timed: true}
lock:
  timed: true
  promise: mutual exclusion
  exempt:
    disk: a lock with a TTL can expire while its grant is delayed
    clock: a lock with a TTL depends on the clock
  canary:
    does: granted locks that were held
    tamper: {function: acquire, how: replay}
    workload: {clients: 4, work_ms: 300}
lease:
  timed: true
  promise: a lease lasts for its TTL
  workload: {name: lease, clients: 12, keys: 6, renew_ms: 200, work_ms: 6000, late_percent: 30}
  exempt:
    clock: a lease depends on the clock
  canary:
    does: granted leases that were held
    tamper: {function: acquire, how: replay}
    workload: {clients: 4, keys: 1, work_ms: 300, late_percent: 0}
# Faster clients fill its dedupe table at once, and then get little but refusals.
retry_pressure: {rate_max: 120}
