# SPDX-License-Identifier: Apache-2.0
# What a generated service is drawn from. README.md describes the keys.

# The simplest comes first. 'parts' are those of service/server.py, with their numbers of nodes.
shapes:
  single: {weight: 3, parts: {node: 1}}
  proxy: {weight: 2, parts: {store: 1, proxy: 1}}
  shards: {weight: 1, parts: {store: 2, proxy: 1}}
  worker:
    weight: 2
    parts: {store: 1, api: 1, worker: 1}
    promises: [eventual]
    endpoints: [counter, set]
  replicas: {weight: 2, parts: {node: 3}, promises: [one_primary], system: {failover: null}}
  outbox:
    weight: 2
    parts: {store: 1, proxy: 1, caller: 2}
    endpoints: [jobs]
    optional: [downstream.dead_letters, downstream.resume, downstream.exclusive, downstream.prefetch, downstream.rebalances]
    system:
      env: {DOWNSTREAM: '{downstream.address} {downstream.port}'}
      downstream: {lease: 2s, latency: 30ms, dead_letters: false, resume: 0s, exclusive: true, prefetch: false, rebalances: false,
                   repeats_after: [crash, pause, lost_response, slow_call]}

# Every description may leave these keys out. Shapes and features name further ones.
optional: [tokens, failover, workloads.slots.params.pool_size]

# These add to the requests of system.yaml. 'args' stands for a JSON body with those arguments.
endpoints:
  kv:
    get: {args: [key], value: /value}
    put: {args: [key, value]}
    append: {args: [key, value]}
  queue:
    enqueue: {args: [key, value]}
    dequeue: {args: [key], value: /value}
    drain: {args: [key], value: /value}
  log:
    send: {args: [key, value], value: /value}
    poll: {args: [key, offset], value: /value}
  rw: &txn
    txn: {args: [value], value: /value}
  long_fork: *txn
  watch:
    write: {args: [value]}
    watch: {args: [value], value: /value}
  monotonic:
    inc: {args: [counter], value: /value}
    read: {value: /value}
  lock:
    acquire: &acquire {args: [lock, ttl_ms], result: {token: /value}, fail: [409, 423]}
    release: &release {args: [lock, token], absent: [410]}
  lease:
    acquire: *acquire
    renew: {args: [lock, token], result: {ttl_ms: /value}, fail: [410]}
    release: *release
  locked_register:
    acquire: *acquire
    release: *release
    read: {args: [key], value: /value}
    cas: {args: [key, value, lock, token], fail: [410], mismatch: [412]}
  credits:
    add: {args: [key, value]}
    read: {args: [key], value: /value}
  orders:
    place: {args: [item], value: /value}
  jobs:
    submit: {args: [job, lane]}
    state: {args: [job], value: /value}

# The endpoints that are not stock workloads. A twin gives them other names.
own:
  credits:
    model: counter
    operations:
      add: {args: {key: 1000000, value: {range: [1, 9]}}}
      read: {mutation: false, args: {key: 1000000}}
    final: [{function: read, args: {key: 1000000}}]
  orders:
    model: none
    operations:
      place: {args: {item: {range: [0, 99]}}}

# A feature comes after those that it names.
features:
  # Where the parts run
  data-in-helper: {percent: 15, requires: [&tiers [proxy, shards, worker, outbox]]}
  data-in-side-service: {percent: 25, requires: [[proxy, worker]], excludes: [data-in-helper]}
  two-gateways: {percent: 25, requires: [*tiers], excludes: [data-in-side-service]}
  any-start-order: {percent: 30, requires: [*tiers]}

  # The description
  status: {percent: 50, system: {protocol: {status: {path: /status}}}}
  status-with-role:
    percent: 80
    requires: [status, [single, replicas]]
    system: {protocol: {status: {role: /value/role, term: /value/term, commit: /value/commit}}}
  remembers:
    percent: 50
    optional: [remembers]
    system: {remembers: {for: 24h}, protocol: {headers: {Idempotency-Key: '{operation}'}}}
  reuse-refused:
    percent: 40
    requires: [remembers]
    excludes: [shards]
    needed: [remembers]
    system: {remembers: {reuse: refused}, protocol: {reused: [422]}}
  independent: {percent: 30, promises: [independent_workloads]}
  no-definite-errors: {percent: 20, excludes: [replicas]}
  etags:
    percent: 30
    requires: [register]
    requests: {register: {read: {version: /value}, cas: {json: {expected: '{version}'}}}}
  strict-release:
    percent: 30
    requires: [&locks [lock, lease, locked_register]]
    requests: {lock: &strict {release: {absent: null, fail: [410]}}, lease: *strict, locked_register: *strict}

  # Habits of correct services
  warm-up: {percent: 12}
  slow-store: {percent: 12, excludes: [warm-up]}
  deep-health-check: {percent: 40, requires: [status, *tiers]}
  long-drain: {percent: 4, options: [--nemesis, stop]}
  graceful-restarts: {percent: 4, excludes: [long-drain], options: [--nemesis, 'stop:target=all']}
  no-faults: {percent: 4, excludes: [long-drain, graceful-restarts], options: [--nemesis, none]}
  upgrade:
    percent: 8
    requires: [run]
    excludes: [long-drain, graceful-restarts, no-faults, orders]
    options: [--nemesis, upgrade]
    holds: [upgrade]
  saved-steps:
    percent: 4
    requires: [run, [single, outbox]]
    excludes: [long-drain, graceful-restarts, no-faults, upgrade]
    steps: [{load: 30}, {fault: kill, target: all, after: 6s}, {heal: kill, after: 1s}, {load: none, after: 4s}]
    holds: [progress, linearizable, lost_job, unique_ids, double_allocation, mutual_exclusion]
  rolling-upgrade:
    percent: 30
    requires: [run, proxy, two-gateways]
    excludes: [long-drain, graceful-restarts, no-faults, upgrade, orders]
    system: {recovery_s: 6}
    options: [--nemesis, rolling-upgrade]
  # A calm time that outlasts the recovery time comes before a restart, and another after it.
  calm-window:
    percent: 6
    requires: [run, [single, outbox]]
    excludes: &not-calm [long-drain, graceful-restarts, no-faults, upgrade, saved-steps, slow-store, warm-up]
    system: {recovery_s: 5}
    steps: [{load: 30}, {fault: kill, target: all, after: 12s}, {heal: kill, after: 300ms}, {load: none, after: 6s}]
  short-stall: {percent: 50, requires: [calm-window]}
  slow-recovery: {percent: 50, requires: [calm-window]}
  key-ttl: {percent: 15, requires: [remembers], needed: [remembers], system: {remembers: {for: 6s}}}
  key-locks: {percent: 30, requires: [remembers], system: {protocol: {in_progress: [425]}}}
  short-ttl:
    percent: 60
    requires: [[lock, lease, locked_register, reservations]]
    holds: [double_allocation, mutual_exclusion, lost_lease]
    system:
      workloads: {lock: &ttl {params: {ttl_ms: 1200}}, lease: *ttl, locked_register: *ttl, reservations: *ttl}
  stored-deadlines: {percent: 60, requires: [[lock, lease, locked_register, reservations]]}
  stored-refusals: {percent: 50, requires: [remembers, *locks]}
  fixed-ttl:
    percent: 40
    requires: [reservations, short-ttl]
    optional: [workloads.reservations.params.ttl_ms]
    requests: {reservations: {reserve: {json: {ttl_ms: null}}}}
  handles: {percent: 25, requires: [[lock, lease]], excludes: [locked_register], system: {tokens: handles}}
  batches: {percent: 60, requires: [queue]}
  lag: {percent: 50, requires: [worker]}
  backlog: {percent: 30, requires: [worker]}
  exactly-once: {percent: 40, requires: [outbox], system: {downstream: {promise: exactly_once}}}
  at-most-once: {percent: 30, requires: [outbox], excludes: [exactly-once], system: {downstream: {promise: at_most_once}}}
  serial-lanes: {percent: 40, requires: [outbox], excludes: [at-most-once], system: {downstream: {lane: /lane}}}
  two-steps: {percent: 30, requires: [outbox], system: {downstream: {steps: 2}}}
  job-batches: {percent: 30, requires: [outbox]}
  delayed-jobs: {percent: 30, requires: [outbox]}
  no-job-states: {percent: 30, requires: [outbox], requests: {jobs: {state: null}}}
  dead-letters:
    percent: 25
    requires: [outbox, none]
    excludes: [at-most-once, no-job-states]
    system: {downstream: {dead_letters: true}}
  lookups: {percent: 50, requires: [outbox, none], system: {downstream: {lookups: ['/charge/{job}', '/receipt/{job}']}}}
  group-commit: {percent: 20}
  access-log: {percent: 20}
  log-rotation: {percent: 20}
  frequent-snapshots: {percent: 10, system: {env: {SNAPSHOT_ENTRIES: '10'}}}
  shell-wrapper: {percent: 8, system: {env: {LAUNCH: command}}}
  rotating-leader: {percent: 10, requires: [replicas]}
  gc-pauses: {percent: 5}
  o-dsync: {percent: 8}
  preallocated-wal: {percent: 8}
  error-after-commit: {percent: 8}
  rate-limit: {percent: 8}
  no-keep-alive: {percent: 8}
  alarming-log: {percent: 8}
  numbers-as-text: {percent: 5, excludes: [etags, slots]}
  numbers-as-floats: {percent: 5, excludes: [etags, numbers-as-text]}
  large-ids: {percent: 8, excludes: [numbers-as-floats]}

  # Styles of APIs. Older releases cannot describe them, so compare '--without api-style'.
  api-style: {percent: 40}
  token-login:
    percent: 30
    requires: [api-style]
    system:
      protocol:
        login: {method: POST, path: /login, captures: {session: /value}}
        headers: {Authorization: 'Bearer {session}'}
  cookie-login:
    percent: 30
    requires: [api-style]
    excludes: [token-login]
    system: {protocol: {login: {method: POST, path: /login}}}
  uuid-keys:
    percent: 50
    requires: [api-style, remembers]
    system: {protocol: {headers: {Idempotency-Key: '"{operation|uuid}"', X-Request-Id: '{operation}'}}}
  keys-in-body:
    percent: 40
    requires: [api-style, remembers]
    excludes: [uuid-keys]
    needed: [remembers]
    system: &no-key-header {protocol: {headers: {Idempotency-Key: null}}}
  keys-in-query:
    percent: 60
    requires: [api-style, remembers]
    excludes: [uuid-keys, keys-in-body]
    needed: [remembers]
    system: *no-key-header
  api-key:
    percent: 30
    requires: [api-style]
    system:
      env: {API_KEY: {secret: MUTANT_API_KEY}}
      protocol: {headers: {X-Api-Key: 'Key ${secret:MUTANT_API_KEY}'}}
  gzip: {percent: 30, requires: [api-style]}
  errors-in-200: {percent: 80, requires: [api-style, rate-limit], excludes: [no-definite-errors]}
  pages:
    percent: 60
    requires: [api-style, [set, bank]]
    requests:
      set: {read: {next: 'header:Link'}}
      bank: {read: {query: {offset: '{offset}'}, next: {offset: 0}}}
  cursors:
    percent: 60
    requires: [pages, set]
    requests: {set: {read: {query: {after: '{cursor}'}, next: {cursor: /value/-1, while: /has_more}}}}
  polling:
    percent: 40
    requires: [api-style, [register, set, counter, kv, queue]]
    excludes: [reuse-refused, key-locks]
    requests:
      register: {write: &poll {poll: {url: 'header:Location', until: {/value: done}, fail: {/value: failed}}}}
      set: {add: *poll}
      counter: {add: *poll}
      kv: {append: *poll}
      queue: {enqueue: *poll}
  setup-ids:
    percent: 40
    requires: [api-style, counter]
    excludes: [numbers-as-floats]
    system: {protocol: {setup: {each: key, path: /wallets, json: {key: '{key}'}, captures: {wallet: /value}}}}
    requests:
      counter:
        add: {json: null, form: {key: '{wallet}', value: '{value}'}}
        read: {json: null, query: {key: '{wallet}'}}
  ids-in-cookies: {percent: 80, requires: [token-login, unique_ids]}
  ids-with-slashes:
    percent: 50
    requires: [api-style, reservations]
    requests: {reservations: {release: {path: '/reservations/release/{reservation|path}'}}}
  stock:
    percent: 50
    requires: [api-style, reservations]
    holds: [double_allocation, pool_leak]
    system: {workloads: {reservations: {params: {stock: 3}}}}
    requests: {reservations: {read: null}}
  seats-show-ids: {percent: 80, requires: [api-style, reservations], excludes: [stock, ids-with-slashes]}
  refusals-in-200:
    percent: 40
    requires: [api-style, [bank, reservations]]
    requests:
      bank: {transfer: &declined {refused: [{/result: declined}]}}
      reservations: {reserve: *declined, confirm: *declined, release: *declined}
  xml:
    percent: 30
    requires: [api-style, [counter, unique_ids, orders]]
    requests:
      counter: {read: &xml {value: body, match: '<value>(.*)</value>'}}
      unique_ids: {generate: *xml}
      orders: {place: *xml}
  graphql:
    percent: 50
    requires: [api-style, counter]
    excludes: [setup-ids, xml]
    requests:
      counter:
        add:
          path: /graphql
          json: {query: 'mutation { counter_add }', variables: {key: '{key}', value: '{value}'}, key: null, value: null}
        read:
          path: /graphql
          json: {query: 'query { counter_read }', variables: {key: '{key}'}, key: null}
          value: /data/value
  revisions:
    percent: 40
    requires: [api-style, register]
    excludes: [remembers, polling, numbers-as-text, numbers-as-floats]
    requests: {register: {read: {version: /value}, write: {json: {expected: '{version}'}, mismatch: [409]}}}

  # Correct services that meet a limit or an answer of Ordeal
  undeclared-lookups: {percent: 40, requires: &in-the-way [run, outbox, none], excludes: [lookups], obstacle: true}
  strict-sdk: {percent: 30, requires: *in-the-way, excludes: [at-most-once], obstacle: true}
  large-calls: {percent: 30, requires: *in-the-way, excludes: [at-most-once], obstacle: true}
  large-responses: {percent: 5, requires: [run, none], obstacle: true}

  # Less to go by: some or all optional keys are removed, or Ordeal lacks time or a device.
  some-keys: {percent: 20, narrows: true}
  fewest-keys: {percent: 20, narrows: true, excludes: [some-keys]}
  small-budget: {percent: 30, narrows: true, requires: [gate], gate_options: [--budget, 1m]}
  no-fuse: {percent: 8, narrows: true, wrapper: [bwrap, --dev-bind, /, /, --dev, /dev]}

  # Ordeal also tests a copy whose workloads and roles have other names and the reverse order.
  twin: {percent: 15, excludes: [some-keys, fewest-keys, small-budget]}

# A bug of bugs.yaml has 'does', 'breaks', 'always' and its workload from there.
bugs:
  memory-only: {endpoints: &kept [counter, set, register, kv, log, append, credits], trigger: restart}
  ack-before-write: {endpoints: [set, log], trigger: restart, excludes: [worker]}
  wal-not-synced: {endpoints: *kept, trigger: power cut, excludes: [o-dsync]}
  fsync-each-second: {endpoints: [set, log], trigger: power cut, excludes: [o-dsync]}
  fsync-after-reply:
    does: The WAL is flushed 10 ms after the reply.
    endpoints: [set, register]
    breaks: durability
    trigger: held fsync
    excludes: [o-dsync]
  snapshot-hides-wal: {endpoints: [set, counter], trigger: restart, always: false}
  keys-ignored: {endpoints: &counted [counter, append, log, kv, credits, unique_ids, slots, orders], requires: [remembers], trigger: retry}
  key-check-race: {endpoints: *counted, requires: [remembers], excludes: [key-locks], trigger: concurrent retry}
  key-after-effect: {endpoints: *counted, requires: [remembers], excludes: [key-ttl], trigger: commit kill, always: true, weight: 3}
  keys-not-replayed: {endpoints: [counter, unique_ids], requires: [remembers], excludes: [key-ttl, replicas], trigger: restart}
  keys-not-in-snapshot: {endpoints: [counter, unique_ids], requires: [remembers], excludes: [key-ttl, replicas], trigger: restart}
  reused-key-accepted: {endpoints: [register, counter], requires: [remembers, reuse-refused], trigger: reused key}
  key-lock-survives-crash:
    does: The last request before a crash stays "in progress" for ever.
    endpoints: [counter, orders]
    breaks: progress
    trigger: commit kill
    requires: [remembers, key-locks]
    excludes: [key-ttl, replicas]
  keys-stuck-after-restart:
    does: After a restart, half of the keys never take a write again.
    endpoints: [register, kv]
    breaks: progress
    trigger: restart
    excludes: [replicas]
  cas-stuck-after-restart:
    does: After a restart, no compare-and-set works.
    endpoints: [register]
    breaks: progress
    trigger: restart
    excludes: [replicas]
  writes-stall-until-restart:
    does: Soon after its first start, a store takes no more writes. A restart cures that.
    endpoints: [register, set, counter]
    breaks: progress
    requires: [run, calm-window]
    excludes: *not-calm
  workers-stall-until-restart:
    does: Soon after their first start, the workers take no more jobs. A restart cures that.
    endpoints: [jobs]
    breaks: progress
    requires: [run, calm-window]
    excludes: [long-drain, graceful-restarts, no-faults, upgrade, saved-steps, slow-store, warm-up, delayed-jobs, at-most-once]
  migration-breaks-old-release:
    does: Once an upgraded gateway has used the store, all requests of the previous release fail.
    endpoints: [register, set, counter]
    breaks: progress
    requires: [run, two-gateways, rolling-upgrade]
    excludes: [long-drain, graceful-restarts, no-faults, upgrade, data-in-side-service]
  cas-unconditional: {trigger: request to refuse}
  cas-race: {}
  lost-update: {}
  transfer-race: {}
  transfer-in-two-commits: {trigger: any fault, always: false}
  shutdown-drops-data:
    does: A graceful stop removes the data along with the temporary files.
    endpoints: [set, counter, register]
    breaks: lost_write
    trigger: graceful stop
    excludes: [long-drain, shell-wrapper, data-in-helper, data-in-side-service]
  deadlines-not-recovered:
    does: A lock that was held at a restart never expires.
    endpoints: [lock, lease]
    breaks: progress
    trigger: restart
    always: false
    excludes: [replicas]
  slot-race: {}
  reserve-race: {excludes: [stock]}
  release-unchecked: {trigger: request to refuse, excludes: [stock]}
  full-pool-grants: {}
  slots-reset-by-election: {trigger: election}
  ids-reset-by-election: {trigger: election}
  tokens-reset-by-election:
    does: Fencing tokens start from the beginning after a restart or a failover.
    endpoints: [lock, lease]
    breaks: fencing_tokens
    excludes: [handles]
    trigger: election
  held-lock-granted:
    does: A lock is granted although it is held.
    endpoints: [lock, lease]
    breaks: mutual_exclusion
    trigger: request to refuse
  lost-lease-renewed:
    does: A holder whose lease has passed to another can renew it.
    endpoints: [lease]
    breaks: mutual_exclusion
    trigger: late holder
  follower-reads: {requires: [replicas]}
  deposed-leader-reads: {requires: [replicas], trigger: partition}
  ack-before-replication: {requires: [replicas], trigger: election, always: false}
  gateway-cache:
    does: A gateway answers reads from a cache that no write invalidates.
    endpoints: [register, kv, counter]
    breaks: stale_read
    requires: [[proxy, shards]]
  job-removed-late:
    does: A worker removes its jobs only with the next batch, so it runs them again after a restart.
    endpoints: [counter]
    breaks: duplicate_execution
    trigger: worker restart
    requires: [worker]
    weight: 2
  worker-never-reconnects:
    does: A worker stops for good when it loses its database.
    endpoints: [counter, set]
    breaks: lost_write
    always: false
    trigger: any fault
    requires: [worker]
  lease-not-stored:
    does: A claimed job stays due, so a second worker takes it.
    endpoints: [jobs]
    breaks: duplicate_effect
    excludes: [exactly-once, at-most-once]
  ack-ignored:
    does: The first acknowledgement of every fifth job is ignored, so the job runs again.
    endpoints: [jobs]
    breaks: duplicate_effect
    visible: true
    requires: [no-faults]
    excludes: [exactly-once, at-most-once, long-drain, graceful-restarts]
  job-dropped:
    does: Every tenth job is accepted, and marked as failed without a call.
    endpoints: [jobs]
    breaks: lost_job
    visible: true
  lanes-ignored:
    does: A job is claimed while another one of its lane runs.
    endpoints: [jobs]
    breaks: job_overlap
    trigger: busy lane
    requires: [serial-lanes]
    excludes: [at-most-once]
  key-per-attempt:
    does: A redelivered job calls the downstream service with a new idempotency key.
    endpoints: [jobs]
    breaks: duplicate_effect
    trigger: lost response
    requires: [exactly-once]
  error-acknowledged:
    does: A job is acknowledged although the downstream service has refused its call.
    endpoints: [jobs]
    breaks: lost_job
    trigger: refused call
    excludes: [at-most-once]
  gives-up-at-once:
    does: A job is marked as failed when the downstream service has refused one call.
    endpoints: [jobs]
    breaks: lost_job
    trigger: refused call
    excludes: [at-most-once]
