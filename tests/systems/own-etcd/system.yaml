# SPDX-License-Identifier: Apache-2.0
# etcd as a user would describe it, with members that leave and come.
name: own-etcd
client: python3 client.py
capabilities: [set]
packages: [etcd-server, etcd-client]
ports: [2379]
peer_port: 2380
install: echo new >{data}/state
start:
  - exec etcd --name {node} --data-dir {data}/etcd
  - --heartbeat-interval 250 --election-timeout 2500
  - --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{address}:2379
  - --listen-peer-urls http://{address}:2380 --initial-advertise-peer-urls http://{address}:2380
  - --initial-cluster-state $(cat {data}/state) --initial-cluster
  - {each: '{node}=http://{address}:2380', by: ','}
members:
  list: etcdctl member list
  remove: etcdctl member remove $(etcdctl member list | grep -wF {member_address} | cut -d, -f1)
  join: echo existing >{data}/state
  add: etcdctl member add {member} --peer-urls http://{member_address}:2380
  exits: [1, 2]
