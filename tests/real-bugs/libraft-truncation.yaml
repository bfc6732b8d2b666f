# SPDX-License-Identifier: Apache-2.0
id: libraft-truncation
description: >-
  A deposed leader is killed while it truncates its log.  It has two segments that
  overlap then, and does not start again (docs/FOUND.md).
system:
  name: ./libraft
  # The library's default settings, with auto-recovery.
  start: AUTORECOV=1 ELT=1000 HB=100 PREVOTE=0 RETRY=1000 exec raftd {node_number} {node_count} {data}/raft {peer_port} {client_port}
provider: local
nodes: 3
workload: {name: register, clients: 4, rate: 20}
window: 12s
nemesis:
  faults:
    - {fault: net-drop, label: cut, target: primary, at: 1s, duration: 3s}
    - fault: kill
      target: event
      duration: 100ms
      on: [{fault: cut, step: healed}, {file: '0*-0*', operation: unlink}]
expect: unexpected_exit
