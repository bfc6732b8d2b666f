# SPDX-License-Identifier: Apache-2.0
# The clustered database of Open vSwitch and OVN, which uses Raft.  Transactions that
# write are linearizable (ovsdb(7), "Understanding Cluster Consistency").
name: ovsdb
description: a clustered database of Open vSwitch's ovsdb-server
client: python3 -S client.py
capabilities: [register, set, counter]
deletes: true
packages: [openvswitch-common]
files: {/data/opt/schema.json: schema.json}
ports: [6641]
peer_port: 6643
status: true
data: [db]
env: {OVS_RUNDIR: /run}
knobs:
  election-timer: [1000, 300] # ms
  file-column-diff: ['', --disable-file-column-diff]
timeouts: [election-timer]
start:
  # n1 creates the cluster, unless it returns as a new member.
  - if [ -e {data}/db ]; then true;
  - elif [ {node} = n1 ] && [ ! -e {data}/rejoin ]; then
  - ovsdb-tool --election-timer={election-timer} create-cluster {data}/db /data/opt/schema.json tcp:{address}:{peer_port};
  - else for peer in
  - each: '{address}'
  - '; do [ $peer = {address} ] || set -- "$@" tcp:$peer:{peer_port}; done;'
  - ovsdb-tool join-cluster {data}/db db tcp:{address}:{peer_port} "$@"; fi;
  - exec ovsdb-server -vconsole:info -vsyslog:off --unixctl=/run/db.ctl --remote=ptcp:{client_port}
  - '{file-column-diff} {data}/db'
init: >-
  until [ "$(ovs-appctl -t /run/db.ctl cluster/status db | grep -c ' at tcp:')" = {node_count} ];
  do sleep 0.1; done
version: ovsdb-server --version
actions:
  compact: ovs-appctl -t /run/db.ctl ovsdb-server/compact
  reconnect: ovs-appctl -t /run/db.ctl ovsdb-server/reconnect
members:
  list: ovs-appctl -t /run/db.ctl cluster/status db | grep ' at tcp:'
  remove: ovs-appctl -T 10 -t /run/db.ctl cluster/kick db tcp:{member_address}:{peer_port}
  join: touch {data}/rejoin
  start_first: true
recovery_s: 30
