# SPDX-License-Identifier: Apache-2.0
name: ids
description: an id server whose planted race has no system call in its window
nodes: 1
failover: false
tolerates: [crash, pause, clock]
binary: server
knobs: {counter: [fixed]}
start: server {counter}; exit  # the shell stays its parent
ports: [7000]
protocol:
  name: http
  requests:
    unique_ids:
      generate: {method: POST, path: /ids, value: body}
