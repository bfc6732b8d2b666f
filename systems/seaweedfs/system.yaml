# SPDX-License-Identifier: Apache-2.0
# SeaweedFS: three masters (Raft), three volume servers with two copies of each
# file, and one filer, which clients use.  Debian has no package; name the
# program in a file:
#   name: seaweedfs
#   binary: PATH   # weed, or a directory with bin/weed
name: seaweedfs
description: SeaweedFS with three masters, three volume servers and a filer
protocol:
  name: http
  headers: {Accept: application/json}
  status:
    master: {path: /cluster/status, succeeded: /Leader, primary: /IsLeader}
    volume: {method: HEAD, path: /healthz}
    filer: {method: HEAD, path: /healthz}
  requests:
    register: # a file
      read: {path: '/register/{key}', value: body, absent: [404]}
      write: {method: PUT, path: '/register/{key}', body: '{value}'}
      delete: {method: DELETE, path: '/register/{key}'}
    set: # a directory
      add: {method: PUT, path: '/set/{key}/{value}', body: '{value}'}
      read: {path: '/set/{key}/?limit=100000', value: /Entries/*/FullPath, match: '([^/]*)$', absent: [404, missing]}
capabilities: [register, set]
deletes: true
install: >-
  command -v weed >/dev/null || { echo "there is no weed, and Debian has none:
  set 'binary:' to SeaweedFS's program (docs/FOUND.md)" >&2; exit 1; }
env:
  MASTERS: {each: '{address}:{client_port}', role: master, by: ','}
knobs:
  volumeSizeLimitMB: [64, 1]
  index: [memory, leveldb]
  saveToFilerLimit: [0, 1024]
roles:
  master:
    count: 3
    start:
      - exec weed master -ip={address} -mdir={data} -peers=$MASTERS -electionTimeout=2s
      - -defaultReplication=001 -volumeSizeLimitMB={volumeSizeLimitMB} -telemetry=false
    ports: [9333]
    peer_port: 19333
    status: true
    actions:
      vacuum:
        run: busybox wget -qO- 'http://{address}:{client_port}/vol/vacuum?garbageThreshold=0.01'
        target: primary
        timeout: 120s # it waits 10 s before each volume
  volume:
    count: 3
    after: [master]
    start:
      - exec weed volume -ip={address} -dir={data} -master=$MASTERS -max=50 -index={index}
      - -preStopSeconds=0
    ports: [8080]
    peer_port: 18080
    status: serves
    data: ['*.dat', '*.idx']
  filer:
    after: [volume]
    clients: true
    start:
      - exec weed filer -ip={address} -defaultStoreDir={data} -master=$MASTERS
      - -saveToFilerLimit={saveToFilerLimit}
    ports: [8888]
    peer_port: 18888
    status: serves
version: weed version
# Neither the filer's store nor the volumes fsync by default.
tolerates: [crash, partition, pause, clock, network, disk]
memory_mib: 512
data_disk_mib: 1024
recovery_s: 90
