# SPDX-License-Identifier: Apache-2.0
id: full-pools
description: Forces overcommit, which grants every fifth hold that it must refuse.
workload: {name: pool_holds, clients: 8, rate: 500}
window: 3m
nemesis:
  start_after: 0s
  faults: [{fault: end-window, on: {event: ok, nth: 2500}}]
