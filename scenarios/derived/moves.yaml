# SPDX-License-Identifier: Apache-2.0
# The moves from which 'ordeal hunt' composes fault sequences (docs/HUNT.md).
#
# Steps are written as in sequences.yaml. The first step of a move starts at one
# of the 'cues' of the move before it. 'last', 'this' and 'next' name the first
# steps of these moves. A move with 'opens' can begin a sequence. One with
# 'follows' makes the node of its cue matter, and also follows aimed faults.

# 'on' adds to the trigger on the move before; 'length' is in failover times.
cues:
  soon: {length: 0.6, on: {after: {T: [0.02, 0.8]}}}
  later: {length: 2, on: {after: {T: [1, 2.5]}}}
  elected: {length: 1.3, then: {status: primary}}
  led: {length: 1.8, then: {status: primary, after: {T: [0.1, 1]}}}
  voted: {length: 1, then: {status: term, node: backups}}
  returns: {length: 2, on: {step: healed}}
  returned: {length: 2.5, on: {step: proved_healed, after: {T: [0.02, 1]}}}
  recovers: {length: 2.5, on: {step: healed}, then: {file: '*', operation: [fsync, rename, truncate], nth: [1, 2, 3, 5, 8], node: event}}

moves:
  # A minority is cut off until the next move, so the quorum changes each time.
  depose:
    weight: 5
    opens: true
    cues: [elected, elected, led, led, voted]
    steps:
      - {kinds: [isolate, isolate, isolate, pause, kill, hold], target: primary, duration: {T: [3, 4]}, until: {fault: next}}
  # The successor gets no request, and so writes no entry in its own term.
  depose-in-silence:
    weight: 2
    opens: true
    cues: [led]
    steps:
      - {kinds: [isolate, isolate, kill], target: primary, duration: {T: [3, 4]}, until: {fault: next}}
      - {kinds: [silence], on: {fault: this, after: {T: [0.1, 0.3]}}, duration: {T: [3, 3]}, until: {fault: next}}
  exclude:
    weight: 3
    opens: true
    cues: [soon, later]
    steps:
      - {kinds: [isolate, kill, hold], target: one-backup, duration: {T: [3, 4]}, until: {fault: next}}
  # These end by themselves.
  absence:
    weight: 3
    opens: true
    cues: [returns, returned, recovers, soon]
    steps:
      - {kinds: [kill, isolate, isolate, pause, one-way], target: [one-backup, primary], duration: {T: [1.2, 2.5]}}
  absence-in-burst:
    opens: true
    cues: [returns, returned, recovers]
    steps:
      - {kinds: [kill, isolate], target: [one-backup, primary], duration: {T: [1.5, 2.5]}}
      - {kinds: [burst], on: {fault: this}, duration: {T: [1, 3]}}
  crash:
    weight: 4
    cues: [returns, returned]
    steps:
      - {kinds: [kill, power-cut], target: [event, event, event, backups, all], duration: {T: [0.01, 0.2]}}
  # Other winners are deposed, three times at most.
  elect:
    weight: 2
    follows: true
    cues: [led]
    steps:
      - {kinds: [isolate], target: other-primary, duration: {T: [3, 3]}, until: {status: primary, after: {T: [0.01, 0.2]}}}
      - {kinds: [isolate], target: event, on: {fault: last, step: healed}, then: {status: primary, node: others}, duration: {T: [3, 3]}, until: {status: primary}}
      - {kinds: [isolate], target: event, on: {fault: last, step: healed}, then: {status: primary, node: others, nth: 2}, duration: {T: [3, 3]}, until: {status: primary}}
  only-quorum:
    weight: 2
    follows: true
    cues: [soon, later]
    steps:
      - {kinds: [isolate, kill], target: [other-primary, other-backup], duration: {T: [2, 3]}, until: {fault: next}}
      - {kinds: [isolate], min_nodes: 5, target: other-backup, on: {fault: last, step: healed}, duration: {T: [2, 3]}, until: {fault: next}}
      - {kinds: [isolate], min_nodes: 7, target: other-backup, on: {fault: last, step: healed}, duration: {T: [2, 3]}, until: {fault: next}}
  read:
    follows: true
    cues: [soon, returns]
    steps:
      - {kinds: [client-cut], target: others, duration: {T: [1, 2]}}
