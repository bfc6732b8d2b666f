# SPDX-License-Identifier: Apache-2.0
name: ids
description: an id server with a race between two of its threads
nodes: 1
failover: false
tolerates: [pause]
packages: [python3]
files: {/data/opt/server.py: server.py}
knobs: {recycler: [planted]}
start: exec python3 /data/opt/server.py {recycler}
ports: [7000]
protocol:
  name: http
  requests:
    unique_ids:
      generate: {method: POST, path: /ids, value: /id}
