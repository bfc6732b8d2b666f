# SPDX-License-Identifier: Apache-2.0
description: >-
  Faults with triggers: a replica is paused while it fetches a snapshot or after
  it gets a reserve, and the VM of a new primary is paused. Another node is
  starved of CPU when that VM resumes. A few scheduled faults cause these
  events.
window: 85s
max_concurrent: 2
budget:
  nodes_down: majority
tracks:
  - faults:
      - fault: stop # long enough to need a snapshot afterwards
        target: n3
        at: 3s
        duration: 8s
      - fault: kill
        target: primary
        at: 25s
        duration: 2s
      - fault: pause
        target: one
        at: 58s
        duration: 2s
  - faults:
      - fault: pause
        target: event
        duration: 2s
        on: {system: snapshot-transfer}
      - fault: cpu-pressure
        target: one
        duration: 2s
        on: {fault: vm-pause, step: proved_healed}
  - start_after: 20s
    faults:
      - fault: vm-pause
        target: event
        duration: 3s
        on: {system: new-primary}
  - start_after: 66s
    faults:
      - fault: pause
        target: event
        duration: 1s
        on: {event: invoke, function: reserve, after: 3ms, every: 20}
evidence: # a minute
  faults: 5
  leader_changes: 1
