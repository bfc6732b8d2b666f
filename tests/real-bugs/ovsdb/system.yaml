# SPDX-License-Identifier: Apache-2.0
name: ovsdb
description: a clustered database of Open vSwitch's ovsdb-server 3.1.0 (Raft)
client: /usr/bin/python3 -S client.py
capabilities: [register, counter]
deletes: true
packages: [openvswitch-common]
files:
  /data/opt/db.ovsschema: db.ovsschema  # JSON has no comments: its licence is in cksum, which is ignored
ports: [6641]
peer_port: 6643
status: true
recovery_s: 30
version: ovsdb-server --version
env: {OVS_RUNDIR: /run}
knobs:
  election_ms: [1000, 300]
  column_diff: ['', --disable-file-column-diff]
actions:
  compact: ovs-appctl -t /run/db.ctl ovsdb-server/compact
  reconnect: ovs-appctl -t /run/db.ctl ovsdb-server/reconnect
start:
  - 'if [ ! -e {data}/db ]; then if [ {node} = n1 -a ! -e {data}/rejoin ];'
  - 'then ovsdb-tool --election-timer={election_ms} create-cluster {data}/db /data/opt/db.ovsschema tcp:{address}:{peer_port};'
  - 'else for a in'
  - each: '{address}'
  - '; do [ $a = {address} ] || set -- "$@" tcp:$a:{peer_port}; done;'
  - 'ovsdb-tool join-cluster {data}/db db tcp:{address}:{peer_port} "$@"; fi; fi;'
  - exec ovsdb-server -vconsole:info -vsyslog:off --unixctl=/run/db.ctl --remote=ptcp:{client_port} {column_diff} {data}/db
init: >-
  until [ "$(ovs-appctl -t /run/db.ctl cluster/status db | grep -c ' at tcp:')" = {node_count} ]; do sleep 0.1; done;
  ovsdb-client transact tcp:{address}:{client_port} '["db", { "op": "insert", "table": "Fence", "row": { "n": 0}}]'
members:
  list: ovs-appctl -t /run/db.ctl cluster/status db | grep ' at tcp:'
  remove: ovs-appctl -T 10 -t /run/db.ctl cluster/kick db tcp:{member_address}:{peer_port}
  join: touch {data}/rejoin
  start_first: true
