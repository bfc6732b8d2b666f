# SPDX-License-Identifier: Apache-2.0
name: depot
description: acknowledges up to 10 ms before its fsync
nodes: 1
ports: [8200]
capabilities: [set]
client: python3 -S client.py
files: {/data/opt/depot.py: ../../verdicts/depot.py}
start: exec /usr/bin/python3 -SB /data/opt/depot.py {data} bug-flush-every=0.01
