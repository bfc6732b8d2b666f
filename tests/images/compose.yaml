# SPDX-License-Identifier: Apache-2.0
x-member: &member
  image: ${ETCD_IMAGE:-./etcd.tar}
  restart: unless-stopped
  expose: [2379, 2380]
x-settings: &settings
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://third:2380

services:
  etcd1:
    <<: *member
    command: --name etcd1 --initial-advertise-peer-urls http://etcd1:2380
    environment:
      <<: *settings
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
    ports: ["${ETCD_PORT:-2379}:2379"]
    volumes: [one:/var/lib/etcd]
  etcd2:
    <<: *member
    command: [--name, etcd2, --initial-advertise-peer-urls, "http://etcd2:2380"]
    environment:
      <<: *settings
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
    volumes:
      - {type: volume, source: two, target: /var/lib/etcd}
    depends_on: [etcd1]
  etcd3:
    <<: *member
    container_name: third
    command: >-
      --name etcd3
      --initial-advertise-peer-urls http://third:2380
    environment:
      <<: *settings
      ETCD_ADVERTISE_CLIENT_URLS: http://third:2379

volumes:
  one:
  two:
