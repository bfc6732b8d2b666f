# SPDX-License-Identifier: Apache-2.0
description: The primary crashes right after a response.
window: 30s
failure: primary_crash_after_reply
faults:
  - fault: crash-point
    target: primary
    at: 8s
    duration: 8s
    point: after-reply
    nth: 5
evidence: # a minute
  faults: 2
