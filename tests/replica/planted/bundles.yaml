# SPDX-License-Identifier: Apache-2.0
id: bundles
description: For partial-bundle and reuse-before-reclaim, which need a rival for the same resource.
workload: {name: lease_safety, clients: 16, rate: 500}
window: 3m
nemesis:
  start_after: 0s
  faults: [{fault: end-window, on: {event: ok, nth: 3000}}]
