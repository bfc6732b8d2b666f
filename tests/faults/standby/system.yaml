# SPDX-License-Identifier: Apache-2.0
name: standby
description: a primary with synchronous standbys, and no elections
client: python3 -S client.py
capabilities: [register]
promises: [one_primary]
status: true
packages: [python3]
files: {/data/opt/server.py: server.py}
ports: [7000]
data: [log]
knobs:
  bug: [none] # or: async, semi-sync, no-recovery
install: test {node} = n1 || echo {n1.address} >{data}/upstream
start: exec python3 -S /data/opt/server.py {data} {bug}
failover:
  promote: rm -f {data}/upstream
  rejoin: rm -f {data}/log; echo {primary_address} >{data}/upstream
