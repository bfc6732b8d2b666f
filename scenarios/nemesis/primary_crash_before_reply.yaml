# SPDX-License-Identifier: Apache-2.0
description: >-
  The primary crashes after it executes a command, before the response.
window: 30s
failure: primary_crash_before_reply
faults:
  - fault: crash-point
    target: primary
    at: 8s
    duration: 8s
    point: before-reply
    nth: 5
evidence: # a minute
  faults: 2
