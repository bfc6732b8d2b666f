# SPDX-License-Identifier: Apache-2.0
name: etcd-three
protocol: etcd
packages: [etcd-server]
peer_port: 2380
start:
  - exec etcd --name {node} --data-dir {data}/etcd --listen-client-urls http://0.0.0.0:2379
  - --advertise-client-urls http://{node}:2379 --listen-peer-urls http://0.0.0.0:2380
  - --initial-advertise-peer-urls http://{address}:2380 --initial-cluster
  - {each: '{node}=http://{address}:2380', by: ','}
