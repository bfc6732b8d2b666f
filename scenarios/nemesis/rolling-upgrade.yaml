# SPDX-License-Identifier: Apache-2.0
description: >-
  Node after node goes to another version of the system (its parameter
  other_binary), until up to five run it; then node after node goes back.
window: 1800s
start_after: 3s
interval: 55s
max_concurrent: 5
stagger:
  fault: upgrade
  target: all
  step: 5s
  duration: 24s
evidence: # a minute
  faults: 2
