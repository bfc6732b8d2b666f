# SPDX-License-Identifier: Apache-2.0
id: etcd-runs
description: >-
  Workloads for any system against etcd, in local nodes: what etcd claims holds,
  unless it does not flush, and its lock has two holders.
seed: 3
runs:
  - scenario: append-partition-heal
    window: 14s
  - scenario: locked_register-crash-restart
    window: 14s
  - scenario: rw-crash-restart
    window: 14s
  - scenario: watch-crash-restart
    window: 14s
  - scenario: register-member-replace
    window: 20s
  - scenario: register-power-cut
    window: 20s
  - scenario: register-power-cut
    window: 20s
    bug: unsafe-no-fsync
  - scenario: lock-control
    window: 14s
