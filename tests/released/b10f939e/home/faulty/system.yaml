# SPDX-License-Identifier: Apache-2.0
# A single server, which is correct unless $BUG names a bug.
name: faulty
client: python3 -S client.py
capabilities: [register, set, queue, bank, unique_ids]
tolerates: [crash]
files: {/data/opt/server.py: server.py}
ports: [7000]
nodes: 1
recovery_s: 3
version: echo 1.0
fatal: ['^BUG: ']
start: exec python3 -S /data/opt/server.py {data}
