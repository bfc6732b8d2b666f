# SPDX-License-Identifier: Apache-2.0
# Variations of system.yaml and of the command line.
#   system     a JSON merge patch for system.yaml: null removes a key
#   options    further options of Ordeal, by mode. The set-up has only these modes
#   workloads  the set-up has only these workloads
#   params     parameters of the workload
#   wrapper    a command that runs Ordeal
#   known      the content of known-findings.yaml
#   notes      by property: the note with which a run names it as not tested

# Ordinary mistakes. They can hide a bug, and Ordeal must then not claim the property.
bad:
  data-beside-program: {system: {env: {DATA: /data/opt/db}}}
  data-in-log-directory: {system: {env: {DATA: /data/log/db}}}
  data-behind-symlink:
    system: {env: {DATA: '{data}/db', BEFORE: 'mkdir -p /data/log/db; ln -sfn /data/log/db {data}/db'}}
  no-fuse:
    wrapper: [unshare, -rm, sh, -c, 'mount --bind /dev/null /dev/fuse; exec "$@"', sh]
  no-cas:
    notes: {compare_and_set: "not tested, because no request is declared: 'cas'"}
    workloads: [register]
    system: {protocol: {requests: {register: {cas: null}}}}
  misspelt-path:
    workloads: [register, reservations]
    system: {protocol: {requests: {register: {cas: {path: /register/swap}}, reservations: {confirm: {path: /confirm}}}}}
  caching-client:
    workloads: [register]
    system: {protocol: null, remembers: null, client: exec python3 caching_client.py, capabilities: [register], status: true}
  no-status: {system: {protocol: {status: null}}}
  retries-undeclared: {system: {remembers: null}}
  crashes-not-tolerated:
    system: {tolerates: [partition, pause, clock, network]}
    options: {run: [], gate: []}
  rare-reads:
    workloads: [register]
    params: {keys: 1, weights: {read: 1, write: 99}}
  short-window: {options: {run: [--time, 3s], gate: [--time, 3s], walk: [--time, 3s]}}
  small-budget: {options: {gate: [--budget, 40s]}}
  only-kills: {options: {run: [--nemesis, kill], gate: [--nemesis, crash]}}
  one-client: {options: {run: [--clients, '1'], walk: [--clients, '1']}}
  catch-all-known:
    known: [{signature: '*', link: 'https://example.org/issues/1'}]
    options: {gate: []}

# Unusual but correct behaviour. Without a bug, a violation is a false alarm.
odd:
  slow-start: {system: {env: {BEFORE: sleep 5}}}
  shell-wrapper: {system: {env: {LAUNCH: command}}}
  pid-file-elsewhere: {system: {env: {BEFORE: 'echo $$ >/data/opt/server.pid'}}}
  frequent-snapshots: {system: {env: {SNAPSHOT_ENTRIES: '3'}}}
  five-nodes: {system: {nodes: 5}}
  slow-failover: {system: {env: {ODDITY: slow-failover}, recovery_s: 45}}
  rotating-leader: {system: {env: {ODDITY: rotating-leader}}}
  gc-pauses: {system: {env: {ODDITY: gc-pauses}}}
  o-dsync: {system: {env: {ODDITY: o-dsync}}}
  preallocated-wal: {system: {env: {ODDITY: preallocated-wal}}}
  error-after-commit: {system: {env: {ODDITY: error-after-commit}}}
  rate-limit: {system: {env: {ODDITY: rate-limit}}}
  no-keep-alive: {system: {env: {ODDITY: no-keep-alive}}}
  alarming-log: {system: {env: {ODDITY: alarming-log}}}
  numbers-as-text: {system: {env: {ODDITY: numbers-as-text}}, workloads: [register, counter, reservations]}
  large-ids: {system: {env: {ODDITY: large-ids}}, workloads: [unique_ids, reservations]}
