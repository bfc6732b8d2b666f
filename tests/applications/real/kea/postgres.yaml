# SPDX-License-Identifier: Apache-2.0
# The same server with its leases in PostgreSQL.
name: ./kea
nodes: 2
exits: [1] # Kea does not wait for its database when it starts, so it needs a supervisor
install: |
  echo '{ "type": "postgresql", "host": "db", "name": "postgres", "user": "postgres",
    "max-reconnect-tries": 1000, "reconnect-wait-time": 500 }' >{data}/store.json
roles:
  db: {database: postgres, migrations: app/share/kea/scripts/pgsql/dhcpdb_create.pgsql}
  api: {}
