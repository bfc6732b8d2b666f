# SPDX-License-Identifier: Apache-2.0
# As ../patroni, but each commit waits for a standby, and none is answered
# without one (Patroni's synchronous_mode and synchronous_mode_strict).
name: patroni-strict
description: PostgreSQL with Patroni and synchronous replication
protocol: {name: postgres, user: client, database: t, prefix: ''}
capabilities: [register, append, rw, bank, set, queue, unique_ids, monotonic, long_fork]
deletes: true
packages: [patroni, python3-etcd, postgresql, etcd-server]
files: {/data/opt/node.py: ../patroni/node.py}
ports: [5432]
peer_port: 2380
prepare: /usr/bin/python3 /data/opt/node.py prepare {data}
start:
  - exec /usr/bin/python3 /data/opt/node.py strict etcd {data} {node}
  - each: '{node}={address}'
services:
  etcd:
    start: # a user's node.py without the command 'member' runs etcd itself
      - grep -q "[\"']member[\"']" /data/opt/node.py || exec sleep infinity;
      - exec /usr/bin/python3 /data/opt/node.py member {data} {node}
      - each: '{node}={address}'
    hit_by_default: true
  agent: {process: patroni} # without PostgreSQL, which leaves its parent
  postgresql: {process: postgres}
setup: >- # until this node is the primary, or follows it
  until psql -qAth {data} -U postgres -c 'SELECT 1 WHERE NOT pg_is_in_recovery()
  OR EXISTS (SELECT FROM pg_stat_wal_receiver)' | grep -q 1; do sleep 1; done 2>/dev/null
actions:
  checkpoint: psql -qh {data} -U postgres -c CHECKPOINT
  vacuum: {run: 'psql -qh {data} -U postgres -d t -c "VACUUM FULL"', target: primary}
  switch-wal: {run: 'psql -qh {data} -U postgres -c "SELECT pg_switch_wal()"', target: primary}
memory_mib: 448
data_disk_mib: 640
recovery_s: 240 # a former primary fetches what it missed, and syncs each file twice
status: true
promises: [one_primary]
