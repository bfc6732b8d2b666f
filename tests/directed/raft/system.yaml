# SPDX-License-Identifier: Apache-2.0
name: revisions
description: a Raft server whose cache outlives a large state transfer
client: python3 -S ../../../systems/example/raft/client.py
capabilities: [register]
promises: [one_primary]
status: true
packages: [python3]
files:
  /data/opt/revisions.py: revisions.py
  /data/opt/server.py: ../../../systems/example/raft/server.py
  /data/opt/storage.py: ../../../systems/example/raft/storage.py
ports: [7000]
recovery_s: 15
knobs:
  gap: [4000]
env: {GAP: '{gap}'}
start:
  - exec /usr/bin/python3 -BS /data/opt/revisions.py --name {node} --data {data} --snapshot-every 100
  - each: '{node}'
