# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary crashes when its entries are durable only on its own disk.
window: 30s
failure: primary_crash_before_quorum
faults:
  - fault: crash-point
    target: primary
    at: 8s
    duration: 8s
    point: before-quorum
    nth: 5
evidence: # a minute
  faults: 2
