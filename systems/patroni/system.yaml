# SPDX-License-Identifier: Apache-2.0
# PostgreSQL with Patroni and etcd, as Patroni sets it up: replication is
# asynchronous, and a failover may lose what was acknowledged
# (https://patroni.readthedocs.io/en/latest/replication_modes.html).
# ../patroni-strict waits for a standby.
name: patroni
client: /usr/bin/python3 client.py # with Debian's python3-psycopg2
capabilities: [register, append, rw, bank, set, queue, unique_ids]
packages: [patroni, python3-etcd, postgresql, etcd-server]
files: {/data/opt/node.py: node.py}
ports: [5432]
peer_port: 2380
start:
  - exec /usr/bin/python3 /data/opt/node.py asynchronous etcd {data} {node}
  - each: '{node}={address}'
setup: until psql -qh {data} -U client -c 'SELECT FROM registers' t; do sleep 1; done 2>/dev/null
memory_mib: 448
data_disk_mib: 640
recovery_s: 240 # a former primary fetches what it missed, and syncs each file twice
status: true
promises: [one_primary]
