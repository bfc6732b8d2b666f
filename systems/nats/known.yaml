# SPDX-License-Identifier: Apache-2.0
# What NATS documents, as known findings (docs/FOUND.md).
- signature:
    - "set-full: lost"
    - "linearizable: register, stale read"
    - "linearizable: register, lost write"
    - "linearizable: register, refused compare-and-set"
    - "kafka: lost"
    - "kafka: inconsistent offsets"
    - position_conflict
    - "position_conflict: position out of order"
    - stale_read
    - "stale_read: wrong state"
    - "stale_read: stale fenced read"
  faults: [power]
  link: https://github.com/nats-io/nats.docs/pull/896
  note: messages are acknowledged before their fsync, and a power cut loses them
- signature: "set-full: duplicated"
  faults: [[partition, network, pause, crash, power, disk, actions]] # any change of leader
  link: https://docs.nats.io/using-nats/developer/develop_jetstream/model_deep_dive
  note: a publish without a Nats-Msg-Id is stored at least once, not exactly once
