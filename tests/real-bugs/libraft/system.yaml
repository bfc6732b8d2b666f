# SPDX-License-Identifier: Apache-2.0
name: libraft
description: Debian's libraft 0.15 as a register. Unless the file 'bug' says none, its guards are off.
client: python3 -S client.py
capabilities: [register]
binary: raftd
files: {/data/opt/bug: bug}
ports: [7000]
peer_port: 7001
status: true
promises: [one_primary]
recovery_s: 10
start:
  - grep -qx none /data/opt/bug || export NOGUARD=1 NOBARRIER=1 NOCLAMP=1;
  - ELT=250 SEG=65536 exec raftd $(echo {node} | tr -d n) {node_count} {data}/raft {peer_port} {client_port}
