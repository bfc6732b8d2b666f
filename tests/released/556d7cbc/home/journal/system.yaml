# SPDX-License-Identifier: Apache-2.0
name: journal
client: python3 -S ../faulty/client.py
capabilities: [register]
files: {/data/opt/server.py: ../faulty/server.py, /data/opt/main.py: main.py}
ports: [7000]
nodes: 1
recovery_s: 3
start: exec python3 -S /data/opt/main.py {data}
