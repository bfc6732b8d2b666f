# SPDX-License-Identifier: Apache-2.0
# yaml-language-server: $schema=.schemas/system.json
name: example
description: a small sharded key-value server in Rust
client: bin/client               # runs on this host, once for each client
capabilities: [register]         # the workloads that it can serve
build: ./build.sh                # 'ordeal bisect' runs it for each commit
binary: bin/server               # build.sh writes it; each node gets it in its PATH
ports: [7000]
# nodes: 1                       # for a server without peers
start:                           # in the foreground; {NAME} is filled in
  - exec server {address} {client_port} {data}/log
  - each: '{address}'
