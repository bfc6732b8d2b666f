# SPDX-License-Identifier: Apache-2.0
# Two releases that read each other's data.
name: versions
client: python3 -S ../faulty/client.py
capabilities: [register]
tolerates: [crash, upgrade]
files: {/data/opt/server.py: ../faulty/server.py}
binary: v2
previous: {binary: v1}
ports: [7000]
nodes: 1
start: exec python3 -S /data/opt/binary/main.py {data}
