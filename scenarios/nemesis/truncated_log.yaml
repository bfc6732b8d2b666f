# SPDX-License-Identifier: Apache-2.0
description: A backup's log is truncated.
window: 30s
failure: truncated_log
faults:
  - fault: file-truncate
    target: one-backup
    at: 8s
    duration: 8s
    file: "log/*.log"
    bytes: 4096
evidence: # a minute
  faults: 2
