# SPDX-License-Identifier: Apache-2.0
# The values of a role's key 'database' (docs/SYSTEM.md). The role's second node is the standby.
#   package     Debian's
#   url         the text around ADDRESS:PORT
#   migrations  where a node gets the role's 'migrations'. systems/migrations.c writes the plan beside them
#   system      defaults for the top level
#   env         defaults for its 'env'
#   prelude     what each command of the role begins with
#   role        defaults for the role. 'install' and 'init' are left to the user
postgres:
  package: postgresql
  url: {prefix: 'postgresql://postgres@', suffix: /postgres}
  migrations: /data/opt/.migrations
  system: {memory_mib: 384}
  # Go's lib/pq demands TLS by default. The URL has no query, because applications append their own.
  env: {PGSSLMODE: disable}
  # The server refuses to run as root. The application's PG variables are not meant for it.
  prelude: |
    bin=$(ls -d /usr/lib/postgresql/*/bin/postgres /usr/lib/postgresql?*/bin/postgres /usr/pgsql-*/bin/postgres 2>/dev/null |
      sort -V | tail -n 1)
    [ -n "$bin" ] || bin=$(command -v postgres) || { echo "the PostgreSQL server is not installed"; exit 1; }
    unset $(env | sed -n 's/^\(PG[A-Z_]*\)=.*/\1/p') PGDATA
    export PATH="${bin%/*}:$PATH" PGDATA={data}/postgres PGHOST=127.0.0.1 PGPORT={client_port} PGUSER=postgres
    owner=$(id -un postgres 2>/dev/null) || owner=nobody
    as="unshare --user --map-user=$(id -u $owner) --map-group=$(id -g $owner) --"
  role:
    ports: [5432]
    # Both nodes get a copy of this data, so the standby needs no base backup.
    prepare: |
      $as initdb --username=postgres --encoding=UTF8 --locale=C.UTF-8 --data-checksums --no-sync --auth=trust --wal-segsize=1 >/dev/null
      echo 'host all,replication all all trust' >>$PGDATA/pg_hba.conf
      cat >>$PGDATA/postgresql.conf <<END
      listen_addresses = '*'
      unix_socket_directories = ''
      shared_buffers = 16MB
      wal_keep_size = 64MB
      # Crash recovery would fsync a thousand files, and outlast the next faults.
      recovery_init_sync_method = syncfs
      wal_retrieve_retry_interval = 500ms
      # A client that has lost power must not keep its locks for two hours.
      tcp_keepalives_idle = 5
      tcp_keepalives_interval = 2
      END
      from=/data/opt/.migrations
      [ -e $from ] || exit 0
      $as pg_ctl start -s -t 300 -l /tmp/migrations.log -o '-F -h 127.0.0.1' || { cat /tmp/migrations.log; exit 1; }
      trap '$as pg_ctl stop -s -t 300' EXIT
      apply() {
        PGCLIENTENCODING=UTF8 psql -Xq -v ON_ERROR_STOP=1 -v VERBOSITY=verbose "$@" -f - </tmp/up.sql >/dev/null 2>/tmp/up.log
      }
      # A file runs in a transaction, as with migration tools, unless it has its own or a statement that forbids one.
      own='^ *(\\c|(begin|start transaction|commit|rollback) *;)|^[^-]* concurrently '
      while read -r first last file; do
        awk -v first=$first -v last=$last '{ print (NR < first || NR > last ? "" : $0) }' "$file" >/tmp/up.sql
        if grep -qiE "$own" /tmp/up.sql; then apply
        else apply -1 || { grep -qE 'ERROR: +(25001|2D000|55006|55P04)' /tmp/up.log && apply; }
        fi || { grep -v ^LOCATION /tmp/up.log; file=${file#$from}; echo "in the migration ${file#/}"; exit 1; }
      done <$from.plan
    start: |
      rm -f $PGDATA/postmaster.pid # after a reboot, another process may have that pid
      [ {role_number} = 1 ] || [ -e $PGDATA/standby.signal ] || touch $PGDATA/standby.signal
      exec $as postgres -c 'primary_conninfo=host={role}-1 port={client_port} user=postgres'
    # The port opens before the server takes queries.
    setup: until pg_isready -q; do sleep 0.1; done
    # After SIGTERM it would wait until all clients have disconnected.
    stop: kill -INT "$(head -n 1 $PGDATA/postmaster.pid)" || true
redis:
  package: redis-tools
  url: {prefix: 'redis://', suffix: ''}
  role:
    ports: [6379]
    prepare: |
      cat >{data}/redis.conf <<END
      appendonly yes
      appendfsync always
      protected-mode no
      repl-diskless-sync-delay 0
      END
    # Debian's redis-check-rdb is the server under another name, and its package starts no service.
    start: |
      ln -sf "$(command -v redis-server || command -v redis-check-rdb)" /tmp/redis-server
      [ {role_number} = 1 ] || set -- --replicaof {role}-1 {client_port}
      # Redis refuses a log whose unflushed tail a power cut has torn.
      log={data}/appendonlydir/appendonly.aof.manifest
      [ ! -e $log ] || echo y | redis-check-aof --fix $log >/dev/null || true
      exec /tmp/redis-server {data}/redis.conf --dir {data} --port {client_port} "$@"
    setup: until redis-cli -p {client_port} ping 2>&1 | grep -qE 'PONG|NOAUTH'; do sleep 0.1; done
