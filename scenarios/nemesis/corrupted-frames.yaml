# SPDX-License-Identifier: Apache-2.0
description: >-
  Bits flip in traffic between replicas, with valid network checksums. Only the
  replicas' own checksums can detect it.
window: 1800s
start_after: 3s
interval: 60s
jitter: 0.1
faults:
  - fault: net-corrupt
    target: primary
    corrupt: 0.1
    fix_checksums: true
    duration: 12s
evidence: # a minute
  faults: 1
  primary_hits: 1
