# SPDX-License-Identifier: Apache-2.0
id: silence-machines
description: >-
  As silence, under wrong clocks, on machines or with --provider local.
runs:
  - scenario: register-clock
    window: 40s
  - scenario: locked_register-clock
    window: 40s
  - scenario: zookeeper-clock
  - scenario: patroni-clock
  - scenario: rabbitmq-clock
  - scenario: nats-clock
    blocking: false # Debian 12's server is too old: docs/FOUND.md
