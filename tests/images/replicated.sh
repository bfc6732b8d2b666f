#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# One command runs a compose file with a PostgreSQL primary, an asynchronous replica and a
# dashboard. The image is shaped like the official one, whose first start flushes nothing.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
need fuse package:postgresql package:python3-psycopg2
cd "${work:?}" || exit 99

bin=$(dirname "$(find /usr/lib/postgresql -name initdb | sort | tail -n 1)")
mkdir -p pg/etc pg/usr/share/zoneinfo pg/var/run/postgresql pg/usr/local/bin pg/tmp
image_add_shell pg
image_add pg "$bin/postgres" "$bin/initdb" "$bin/pg_basebackup" "$bin/pg_isready" /usr/bin/setpriv \
    "${bin%/*}/lib/plpgsql.so" "${bin%/*}/lib/dict_snowball.so" "${bin%/*}/lib/libpqwalreceiver.so"
cp -RL /usr/share/postgresql pg/usr/share
cp -L /usr/share/zoneinfo/GMT pg/usr/share/zoneinfo
printf 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n' >pg/etc/passwd
printf 'root:x:0:\npostgres:x:999:\n' >pg/etc/group
cat >pg/usr/local/bin/docker-entrypoint.sh <<'END'
#!/bin/sh
set -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
    chown -R postgres:postgres "$PGDATA"
    exec setpriv --reuid=postgres --regid=postgres --init-groups "$0" "$@"
fi
chmod 700 "$PGDATA"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    echo "$POSTGRES_PASSWORD" >/dev/shm/password
    initdb --username="${POSTGRES_USER:-postgres}" --pwfile=/dev/shm/password
    printf 'host %s all all scram-sha-256\n' all replication >>"$PGDATA/pg_hba.conf"
fi
exec "$@" -h '*'
END
chmod +x pg/usr/local/bin/docker-entrypoint.sh
tar -C pg -cf layer.tar .
image_save postgres.tar '{"Entrypoint":["docker-entrypoint.sh"],"Cmd":["postgres"],"StopSignal":"SIGINT",
    "Env":["PATH=/usr/local/bin:/usr/bin:/bin:'"$bin"'","PGDATA=/var/lib/postgresql/data"],
    "ExposedPorts":{"5432/tcp":{}},"Volumes":{"/var/lib/postgresql/data":{}}}' layer.tar
rm -rf pg layer.tar

echo 'POSTGRES_PASSWORD=correct-horse-7' >.env
cat >compose.yaml <<'END'
name: shop
services:
  primary:
    image: ./postgres.tar
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD}
    ports: ["5432:5432"]
    healthcheck: {test: pg_isready -h localhost}
  replica:
    image: ./postgres.tar
    user: postgres
    environment:
      PGPASSWORD: ${POSTGRES_PASSWORD}
    command: >-
      sh -c '[ -s $$PGDATA/PG_VERSION ] || pg_basebackup -h primary -U postgres -D $$PGDATA -R -c fast;
      exec docker-entrypoint.sh postgres'
    depends_on: {primary: {condition: service_healthy}}
  dashboard:
    image: localhost:1/pgadmin4
    ports: ["8080:80"]
    depends_on: [primary]
END
check_status 'a power cut alone is no violation' 0 "${ordeal:?}" run compose.yaml --provider local \
    --workload append --nemesis power-cut:policy=drop --time 20s --rate 50
sed 's/^/# /' err out
check 'the import says who plays which part' grep -z \
    'system  *primary, replica (postgres.*faults  *primary, replica.left out  *dashboard.promise  *strictly' err
check 'the power was cut' json_is runs/latest/analysis.json 'len(j["evidence"]["faults"]) > 0'
check 'no record has the password' not_found -r correct-horse-7 runs cache/imports
done_testing
