# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/scenario.json
id: failover
description: The leader is cut off from its peers, and its successor crashes.
# The path is relative to where ordeal runs.
system: example
provider: local
workload: {name: register, rate: 100, reader_percent: 25, impatient_percent: 25}
window: 10s
nemesis:
  faults:
    - {fault: net-drop, target: primary, at: 1s, duration: 3s}
    - {fault: kill, target: primary, at: 6s, duration: 1s}
