# SPDX-License-Identifier: Apache-2.0
# What NATS documents, as known findings (docs/FOUND.md).
- signature: "set-full: duplicated"
  faults: [[partition, network, pause, crash, power, disk, actions]] # any change of leader
  link: https://docs.nats.io/using-nats/developer/develop_jetstream/model_deep_dive
  note: a publish without a Nats-Msg-Id is stored at least once, not exactly once
