# SPDX-License-Identifier: Apache-2.0
description: The primary's disk is full.
window: 30s
failure: disk_full
faults:
  - fault: disk-fill
    target: primary
    at: 8s
    duration: 8s
evidence: # a minute
  faults: 2
