# SPDX-License-Identifier: Apache-2.0
# A replica set of MongoDB.  Writes wait for a majority, and reads ask one whether
# the primary still is (https://www.mongodb.com/docs/manual/reference/read-concern-linearizable/).
# It is no Debian package: install its makers', or name yours in a file:
#   name: mongodb
#   binary: PATH   # mongod, or a directory with bin/mongod
name: mongodb
description: a MongoDB replica set with majority writes and linearizable reads
protocol: {name: mongodb, database: t}
capabilities: [register, set]
packages: [python3-pymongo]
files: {/data/opt/initiate.py: initiate.py}
ports: [27017]
install: >-
  command -v mongod >/dev/null || { echo "there is no mongod, and Debian has none:
  install MongoDB's package, or set 'binary:' to yours (docs/FOUND.md)" >&2; exit 1; }
start: >-
  exec mongod --dbpath {data} --port 27017 --bind_ip_all --replSet {cluster} --wiredTigerCacheSizeGB 0.25
  --slowms 60000 --setParameter diagnosticDataCollectionEnabled=false
setup:
  - test {node} != n1 || /usr/bin/python3 /data/opt/initiate.py {cluster} {node}
  - each: '{address}'
status: true
promises: [one_primary, positions]
memory_mib: 1024
data_disk_mib: 1536
recovery_s: 90
