# SPDX-License-Identifier: Apache-2.0
description: >-
  One node at a time is stopped gracefully and restarted, as for a new
  configuration.
window: 1800s
start_after: 3s
interval: 16s
stagger:
  fault: stop
  target: all
  step: 5s
  duration: 1s
evidence: # a minute
  faults: 6
