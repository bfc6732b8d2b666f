# SPDX-License-Identifier: Apache-2.0
# The suites that are derived for a system (docs/CI.md). A row has 'rounds'
# of all faults of its class (0: the first two faults). One that needs time lasts
# at least 'window': with jobs or a test command, and a release's soak.
# With 'sparse', only the first workload has small knobs and all upgrades, and the crash
# walk is the directed trial short-walk. With 'walk', its parts take at most that long in all.
# With 'vary', the duration of each fault is drawn, also from below the failover time.
# With 'directed', it has all directed trials, and not only the basic ones.
# 'sequences' names those of sequences.yaml that it has nevertheless.
# Each process lives for 'uptime' once, and each store and peer is away for 'outage'.
ci:
  description: Each workload under each class of faults, briefly. For each change.
  sparse: true
  rounds: 0
  uptime: 70s
  outage: 35s
  sequences: [deposed-primary-clock, torn-writes, late-acknowledgements]
smoke:
  description: Each workload under each kind of fault, once. For a change under review.
  rounds: 1
  uptime: 70s
  outage: 35s
nightly:
  description: Each workload under each kind of fault three times, and all directed trials.
  rounds: 3
  uptime: 320s
  outage: 130s
  window: 2m
  walk: 10m
  vary: true
  directed: true
release-gate:
  description: Each workload under each kind of fault ten times, and a soak.
  rounds: 10
  uptime: 620s
  outage: 130s
  window: 10m
  walk: 30m
  vary: true
  directed: true
  release: true
