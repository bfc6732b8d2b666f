# SPDX-License-Identifier: Apache-2.0
# tests/upgrades/etcd.sh adds the client and the two images.
name: two-images
client: python3 client.py
capabilities: [set]
roles:
  db:
    count: 3
    image: ./3.4.tar
    command: --pre-vote
    previous:
      image: ./3.3.tar
      command: --snapshot-count 50 # it would refuse the candidate's option
    ports: [2379]
    peer_port: 2380
    env:
      ETCD_NAME: '{node}'
      ETCD_DATA_DIR: /var/lib/etcd/data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: 'http://{address}:2379'
      ETCD_LISTEN_PEER_URLS: 'http://{address}:2380'
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://{address}:2380'
      ETCD_INITIAL_CLUSTER: {each: '{node}=http://{address}:2380', by: ','}
