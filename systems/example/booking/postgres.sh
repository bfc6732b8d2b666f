#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# postgres.sh create DATA | primary DATA | standby DATA PRIMARY
# Every node gets a copy of the created database, so the standby needs no base backup.
set -eu

# PostgreSQL refuses to run as root.
if [ "$(id -u)" = 0 ]; then
    exec unshare --user --map-user="$(id -u postgres)" --map-group="$(id -g postgres)" -- sh "$0" "$@"
fi
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
export PGDATA="$2/postgresql"

# After a reboot, another process may have the pid that this file names.
rm -f "$PGDATA/postmaster.pid"

case $1 in
create)
    initdb --encoding=UTF8 --locale=C --data-checksums --no-sync --auth=trust --wal-segsize=1
    echo 'host all,replication postgres samenet trust' >>"$PGDATA/pg_hba.conf"
    cat >>"$PGDATA/postgresql.conf" <<END
listen_addresses = '*'
unix_socket_directories = ''
shared_buffers = 16MB
wal_keep_size = 64MB
wal_retrieve_retry_interval = 500ms
# An API server that is paused or cut off must not keep its locks.
idle_in_transaction_session_timeout = 10s
idle_session_timeout = 30s
lock_timeout = 10s
END
    postgres --single -j -F -c exit_on_error=on postgres <"${0%/*}/schema.sql"
    ;;
primary)
    exec postgres
    ;;
standby)
    touch "$PGDATA/standby.signal"
    exec postgres -c "primary_conninfo=host=$3 user=postgres"
    ;;
esac
