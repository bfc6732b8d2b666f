# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
name: example
description: a small replicated key-value server in Python, on Raft
client: python3 -S client.py     # runs on this host, once for each client
capabilities: [register]         # the workloads that it can serve
promises: [one_primary]          # only the leader serves; clients follow its redirects
status: true                     # the client reports role, term, commit and digest
packages: [python3]              # Debian's, for virtual machines
# binary: ../build/mydb          # a program of yours, or the directory of a release
files:                           # path on each node: file beside this one
  /data/opt/server.py: server.py
  /data/opt/storage.py: storage.py
  /data/opt/ctl.py: ctl.py
ports: [7000]
start:                           # in the foreground; {NAME} is filled in
  - exec python3 -BS /data/opt/server.py --name {node} --port {client_port} --data {data}
  - --election-ms {election_ms} --snapshot-every {snapshot_every}
  - each: '{node}'
knobs:                           # settings that a hunt varies; the first value is the default
  snapshot_every: [1000, 100, 10]
  election_ms: [500, 250]
timeouts: [election_ms]          # a hunt takes the last value, to fit in more failovers
actions:                         # maintenance that a hunt mixes with the faults
  snapshot: python3 -S /data/opt/ctl.py {client_port} snapshot
  step-down:
    run: python3 -S /data/opt/ctl.py {client_port} step-down
    target: primary
recovery_s: 15                   # after the last fault, it accepts writes within this time
