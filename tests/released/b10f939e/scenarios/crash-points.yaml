# SPDX-License-Identifier: Apache-2.0
# The keys of knobs and of crash points.
id: crash-points
provider: local
system:
  name: mine
  client: python3 client.py
  capabilities: [register]
  ports: [7000]
  start: exec mydb --election {election_ms}
  knobs: {election_ms: [1000, 200]}
  timeouts: [election_ms]
  uses: [python3]
  failover: false
workload: {name: register, frozen_keys: 4}
window: 5m
skip_crash_points: ['write db/wal']
evidence: {window_operations: 10, crash_points: 1}
nemesis:
  max_concurrent: 4
  optional: true
  faults:
    - {fault: kill, target: event, duration: 10ms,
       on: {crash_point: '*', occurrence: 2, sparse: true, revisit: true, cooldown: 1s,
            part: 1, parts: 2, episode_part: 1, episode_parts: 2}}
    - {fault: kill, duration: 10ms, on: {episode: restart, crash: all, crashes: 1, repeats: 2, warm_up: 1}}
    - {fault: load, rate: max, at: 1s, duration: 1s}
