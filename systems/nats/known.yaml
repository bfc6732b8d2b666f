# SPDX-License-Identifier: Apache-2.0
# What NATS documents, as known findings (docs/SYSTEMS.md).
- signature:
    - "set-full: lost"
    - "linearizable: register*"
    - "kafka: lost"
    - "kafka: inconsistent offsets"
    - "position_conflict*"
    - "stale_read*"
  faults: [power]
  link: https://github.com/nats-io/nats.docs/pull/896
  note: messages are acknowledged before their fsync, and a power cut loses them
