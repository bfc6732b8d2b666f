# SPDX-License-Identifier: Apache-2.0
# The fault sequences that 'ordeal hunt' takes in turn (docs/HUNT.md). They use
# no log lines or file names, so they apply to any system. A sequence is
# listed only if moves.yaml and the crash walk rarely or never produce it.
#
# A step is an entry of a schedule, written as in presets.yaml. It is one of its
# 'kinds', which may name a class; 'then' is a second trigger after 'on'. The
# next sequence starts after 'length' failover times, plus the time for
# 'restarts' in a row. One with 'last' ends a trial, because later faults or
# writes would hide its harm. One with 'min_nodes' waits for a trial with so
# many. One that must win a race has several 'tries' in a row.

# Clients that go on asking every node while writes are stuck. Each line is
# applied to most trials.
sequence_workload:
  - {clients: [8, 12, 16]}
  - {stay: 1}
  - {reader_percent: [25, 40]}
  - {impatient_percent: [50, 100], impatient_timeout_ms: {T: [0.25, 0.8], min: 100, max: 5000, unit: number}}

sequences:
  # A lease that depends on the wall clock.
  deposed-primary-clock:
    length: 4
    steps:
      - {kinds: [isolate], label: a, target: primary, duration: {T: [2.5, 3.5]}}
      - kinds: [clock]
        fault: clock-bump
        step: {T: [8, 60], min: 1000, unit: number, negative: true}
        target: event
        on: {fault: a, after: {T: [0.005, 0.1]}}
        duration: {T: [2.5, 3.5]}
  # It resumes with expired timers and leases, and may not hear of its successor.
  paused-primary:
    length: 7.5
    steps:
      - {kinds: [pause], label: a, target: primary, duration: {T: [2, 6]}}
      - {kinds: [isolate, one-way, delay], target: event, on: {fault: a, after: {T: [1, 2]}}, duration: {T: [1, 5]}}
  # A deposed primary restarts with a divergent log suffix, and may be elected again.
  primary-restarts:
    length: 8
    restarts: 1
    steps:
      - {kinds: [isolate], label: a, target: primary, duration: {T: [1, 2.5]}}
      - {kinds: [kill, power-cut], label: b, target: event, on: {fault: a, after: {T: [0.2, 1]}}, duration: {T: [1, 3]}}
      - {kinds: [kill, isolate], target: primary, on: {fault: b, step: healed, after: {T: [0.5, 2]}}, duration: {T: [1.5, 2]}}
  # An election while one voter has missed a whole term.
  missed-term:
    length: 10
    restarts: 1
    steps:
      - {kinds: [kill, stop, isolate], label: a, target: one-backup, duration: {T: [5, 6]}}
      - {kinds: [kill], target: primary, on: {fault: a, after: {T: [0.5, 1.5]}}, duration: {T: [0.05, 0.5]}}
      - {kinds: [kill, isolate], target: primary, on: {fault: a, step: healed, after: {T: [0.01, 1.5]}}, duration: {T: [1.5, 2.5]}}
  # A backup catches up, may be elected, and then serves one that is further behind.
  relayed-catch-up:
    min_nodes: 5
    length: 12
    restarts: 2
    steps:
      - {kinds: [kill, stop], label: a, target: one-backup, duration: {T: [13, 13]}, until: {fault: c, step: healed, after: {T: [0.5, 1]}}}
      - {kinds: [kill], label: b, target: one-backup, on: {fault: a, after: {T: [0.3, 1]}}, duration: {T: [1, 2]}}
      - {kinds: [kill], label: c, target: primary, on: {fault: b, step: healed, after: {T: [2, 4]}}, duration: {T: [1.5, 2.5]}}
  # Only a restarted backup has the last commits: did its acknowledgements last?
  bare-quorum:
    length: 6
    restarts: 1
    steps:
      - {kinds: [isolate], label: a, target: one-backup, duration: {T: [2.5, 3]}, until: {fault: c}}
      - {kinds: [isolate], label: b, target: primary, on: {fault: a, after: {T: [0.3, 1.5]}}, duration: {T: [3.5, 4.5]}}
      - {kinds: [power-cut, power-cut, kill], label: c, target: all, on: {fault: b}, duration: {T: [0.02, 0.2]}}
  # Replication must resume by itself: no election resets it.
  backups-in-turn:
    last: true
    length: 6
    restarts: 1
    steps:
      - {kinds: [kill], label: a, target: one-backup, duration: {T: [1.5, 3]}}
      - {kinds: [kill], target: one-backup, on: {fault: a, step: healed}, duration: {T: [1.5, 3]}}
  lost-appends:
    last: true
    length: 2.5
    restarts: 1
    steps:
      - {kinds: [kill, kill, isolate, reset], target: backups, duration: {T: [0.2, 1.2]}}
  # Each new primary is deposed at once, so terms interleave in the logs.
  short-terms:
    length: 10
    steps:
      - {kinds: [delay], target: all, direction: out, delay: {T: [0.08, 0.2], min: 50, max: 2000}, duration: {T: [9, 9]}}
      - {kinds: [isolate], label: a, target: primary, duration: {T: [3, 4]}, until: {status: primary}}
      - kinds: [isolate, isolate, pause]
        label: a
        target: event
        on: {fault: a}
        then: {status: primary, after: {T: [0.002, 0.6]}, limit: 4}
        duration: {T: [2, 3]}
        until: {status: primary}
  # Figure 8 of the Raft paper: the third primary replicates only entries of an old term.
  old-term-commit:
    length: 10
    steps:
      - {kinds: [delay], target: all, direction: out, delay: {T: [0.05, 0.06], min: 50, max: 2000}, duration: {T: [4, 4]}, until: {fault: b}}
      - {kinds: [isolate], label: a, target: primary, duration: {T: [4, 4]}, until: {fault: b}}
      - {kinds: [isolate], label: b, target: event, on: {fault: a}, then: {status: primary}, duration: {T: [6, 6]}, until: {fault: c}}
      - {kinds: [silence], on: {fault: b, after: {T: [0.2, 0.4]}}, duration: {T: [5, 5]}, until: {fault: c}}
      - {kinds: [isolate], label: c, target: event, on: {fault: b}, then: {status: primary, after: {T: [0.3, 0.6]}}, duration: {T: [3, 3]}}
  # Election safety: a voter restarts, and a second candidate asks in that term.
  voter-restarts:
    tries: 3
    length: 6.5
    restarts: 1
    steps:
      - {kinds: [delay], target: one-backup, direction: out, delay: {T: [0.05, 0.1], min: 50, max: 2000}, duration: {T: [3, 3]}}
      - {kinds: [kill], label: a, target: primary, duration: {T: [3, 4]}, until: {fault: b}}
      - {kinds: [kill, power-cut], label: b, target: event, on: {fault: a}, then: {status: term, node: backups}, duration: {T: [0.2, 0.4]}}
      - kinds: [isolate]
        target: event
        on: {fault: a}
        then: {status: primary}
        duration: {T: [4, 4]}
        until: {status: primary, after: {T: [0.4, 0.8]}}
  # Votes arrive after the candidate's next timeout.
  late-votes:
    length: 6.5
    steps:
      - {kinds: [delay], target: [all, backups, one-backup], direction: out, delay: {T: [0.3, 1.2], min: 50, max: 2000}, duration: {T: [4, 5]}}
      - {kinds: [isolate, pause], target: primary, duration: {T: [1.5, 4]}}
  # The old primary's requests and responses arrive in a later term.
  late-appends:
    length: 5.5
    steps:
      - {kinds: [hold], target: primary, direction: out, connections: [open, all], duration: {T: [2.2, 4.5]}}
  # A backup's acknowledgements arrive two terms later.
  late-acknowledgements:
    length: 8
    steps:
      - {kinds: [hold], label: a, target: one-backup, direction: out, connections: open, duration: {T: [5, 7]}}
      - {kinds: [isolate], label: b, target: primary, on: {fault: a, after: {T: [0.1, 0.5]}}, duration: {T: [3, 3]}, until: {status: primary, after: {T: [0.1, 0.5]}}}
      - {kinds: [isolate, pause], target: primary, on: {fault: b, step: healed, after: {T: [0.2, 0.8]}}, duration: {T: [1.5, 2]}}
  # ABA: the system's actions may move a role away and back, unseen across one slow link.
  actions-over-slow-link:
    tries: 4
    length: 3
    steps:
      - {kinds: [actions], label: a}
      - kinds: [hold]
        label: b
        target: n1
        peers: n2
        direction: both
        on: {fault: a, step: healed}
        duration: {T: [2, 3], max: 6000}
        until: {fault: d, step: healed}
      - {kinds: [actions], label: c, on: {fault: b, after: {T: [0.1, 0.3], max: 500}}}
      - {kinds: [actions], label: d, on: {fault: c, step: healed, after: {T: [0.3, 0.6], max: 1000}}}
  # Torn writes, in a row: only some tears leave bytes that look like a record.
  torn-writes:
    length: 6
    restarts: 4
    steps:
      - {kinds: [pause], label: a, target: one-backup, duration: {T: [0.2, 0.4]}}
      - kinds: [power-cut]
        label: a
        policy: [torn-tail, torn-tail, tear]
        target: event
        on: {fault: a, step: healed}
        then: {file: '*', operation: fsync, multi_sector: true, limit: 8}
        duration: {T: [0.02, 0.1]}
