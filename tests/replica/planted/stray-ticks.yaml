# SPDX-License-Identifier: Apache-2.0
id: stray-ticks
description: Forces tick-on-backup. Half of the ticks go to any node.
workload: {name: expiration_and_recovery, clients: 8, rate: 100, stray_percent: 50}
window: 3m
nemesis:
  start_after: 0s
  faults: [{fault: end-window, on: {event: ok, nth: 600}}]
