# SPDX-License-Identifier: Apache-2.0
# As ../mongodb, but writes wait for the primary alone, and reads for none: what was
# acknowledged may be rolled back (https://www.mongodb.com/docs/manual/core/replica-set-rollbacks/).
name: mongodb-w1
description: a MongoDB replica set with w=1 writes and local reads
protocol: {name: mongodb, database: t, write_concern: 1, read_concern: local}
capabilities: [register, set]
packages: [python3-pymongo]
files: {/data/opt/initiate.py: ../mongodb/initiate.py}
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
promises: [one_primary]
memory_mib: 1024
data_disk_mib: 1536
recovery_s: 90
