# SPDX-License-Identifier: Apache-2.0
# tests/upgrades/etcd.sh adds the client and the two releases.
name: two-etcds
client: python3 client.py
capabilities: [set]
binary: ./3.4
previous:
  binary: ./3.3
  rollback: mixed
ports: [2379]
peer_port: 2380
knobs: {snapshot_count: [100000, 50]}
start:
  - exec etcd --name {node} --data-dir {data}/etcd --snapshot-count {snapshot_count}
  - --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{address}:2379
  - --listen-peer-urls http://{address}:2380 --initial-advertise-peer-urls http://{address}:2380
  - --initial-cluster
  - {each: '{node}=http://{address}:2380', by: ','}
