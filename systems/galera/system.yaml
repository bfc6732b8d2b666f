# SPDX-License-Identifier: Apache-2.0
# MariaDB with Galera: every node takes writes, and all apply them in one order.
# It claims a level "between serializable and repeatable read"; docs/FOUND.md has
# what its defaults hold.
name: galera
description: MariaDB with Galera, multi-primary
protocol:
  name: mysql
  user: client
  password: client
  database: t
  prefix: ''
  topology: multi-primary
  isolation: repeatable-read
  append: read-modify-write
capabilities: [append, rw, register, set]
isolation: snapshot-isolation
packages: [mariadb-server, galera-4]
files:
  /data/opt/start-galera: start.sh
  /data/opt/wsrep_sst_ordeal: state.pl
deletes: false
ports: [3306]
recovery_s: 90
peer_port: 4567
prepare: sh /data/opt/start-galera prepare {data}
knobs:
  wsrep-slave-threads: [1, 4]
actions:
  flush: mariadb --no-defaults --socket={data}/socket -e 'FLUSH TABLES'
start:
  - APPLIERS={wsrep-slave-threads} exec sh /data/opt/start-galera start {data} {node} {address}
  - each: '{address}'
status: serves # it names no primary
