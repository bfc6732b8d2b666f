# SPDX-License-Identifier: Apache-2.0
name: peers
description: sharded registers whose nodes find each other by name
client: python3 ../../systems/example/client.py
capabilities: [register]
packages: [python3]
files: {/data/opt/server.py: server.py}
ports: [7000]
tolerates: [crash, partition, power, address]
recovery_s: 15
knobs: {resolve: [always, once, stored]}
start:
  - exec python3 /data/opt/server.py {resolve} {node} {address} {data}
  - each: '{node}'
