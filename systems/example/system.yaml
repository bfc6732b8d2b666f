# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
name: example
description: a small sharded key-value server in Python
client: python3 client.py        # runs here, and answers lines with lines
capabilities: [register]         # which workloads it can serve
packages: [python3]              # Debian's, for virtual machines
# binary: ../build/mydb          # a program of yours, or the directory of a release
# build: make -C ..              # makes that program; 'ordeal bisect' runs it for each commit
files:                           # path on each node: file beside this one
  /data/opt/server.py: server.py
ports: [7000]
# nodes: 1                       # for a server without peers
start:                           # in the foreground; faults hit all its processes; {NAME} is filled in
  - exec python3 /data/opt/server.py {address} {client_port} {data}/log
  - each: '{address}'
