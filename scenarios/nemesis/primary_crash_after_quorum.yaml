# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary crashes after it commits a command, before it executes it.
window: 30s
failure: primary_crash_after_quorum
faults:
  - fault: crash-point
    target: primary
    at: 8s
    duration: 8s
    point: after-commit
    nth: 5
evidence: # a minute
  faults: 2
