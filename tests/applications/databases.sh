#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Roles with 'database': migrations, URLs, standbys, and each class of faults.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse package:postgresql package:redis-tools
cd "$work" || exit 99
mkdir -p app/sql/V11__prisma postgres redis

echo 'CREATE TABLE steps (id serial, name text);' >app/sql/V1__table.sql
step() {
    printf "INSERT INTO steps (name) VALUES ('%s');\r\n%b" "$2" "${3-}" >"app/sql/$1"
}
step V1.1__more.sql a '-- Down Migration\r\nDROP TABLE steps;'
step 'V2__with space.sql' b '-- +goose Down\nDROP TABLE steps;'
step V10__later.up.sql c '-- migrate:down\nDROP TABLE steps;'
step V11__prisma/migration.sql d
step R__views.sql e
step V10__later.down.sql never
step U2__undo.sql never
cat >app/system.yaml <<'END'
name: app
protocol: {name: http, requests: {unique_ids: {generate: {path: /, value: body}}}}
env: {DATABASE_URL: '{db.url}', PGUSER: app, PGHOST: db}
install: test {role} = api
roles:
  api:
    start: exec busybox httpd -f -p 8080 -h /tmp
    ports: [8080]
    setup: |
      test $PGSSLMODE = disable
      echo 1 >/tmp/index.html
      redis-cli -u {cache.url} set greeting hello
      until redis-cli -u {cache.standby_url} get greeting | grep hello; do sleep 0.1; done
      until psql {db.standby_url} -Atc "SELECT pg_is_in_recovery(), string_agg(name, '' ORDER BY id) FROM steps" |
        grep f$ >/tmp/steps; do sleep 0.1; done
  db:
    database: postgres
    migrations: sql
    standby: true
    init: psql $DATABASE_URL -c "INSERT INTO steps (name) VALUES ('f')"
  cache: {database: redis, standby: true}
END
check 'the application starts after its databases' "$ordeal" up ./app --provider local
check 'the standby has the migrations in their order, and then init' \
    "$ordeal" exec n1 grep -x 't.abcdef' /tmp/steps
check 'it ends' "$ordeal" down

mkdir app/sql/tables app/sql/data
echo 'CREATE TABLE accounts (id int, balance int);' >app/sql/tables/V3__accounts.sql
echo 'LOCK TABLE accounts; INSERT INTO accounts VALUES (1, 0);' >app/sql/data/V4__lock.sql
echo 'CREATE UNIQUE INDEX CONCURRENTLY one ON accounts (id);' >app/sql/V5__index.sql
echo 'DROP INDEX one;' >app/sql/005.undo.index.sql
echo 'VACUUM accounts;' >app/sql/V6__vacuum.sql
check_status 'files have transactions where they can' 0 "$ordeal" up ./app --provider local
check 'they are listed' grep 'applied in order: .*tables/V3__accounts.sql' err
check 'and so are the others' grep 'skipped as down migrations: .*005.undo.index.sql' err
check 'the index is there' "$ordeal" exec n2 psql -h 127.0.0.1 -U postgres -c 'REINDEX INDEX one'
check 'that ends too' "$ordeal" down

echo 'SELEKT 1;' >app/sql/V7__typo.sql
check_status 'a wrong migration fails' 3 "$ordeal" system test ./app
check 'with its file' grep V7__typo.sql out
check 'under its own key' grep "'migrations' ended" out
check 'and its error' grep 'syntax error' out

for name in postgres redis; do
    cat >$name/system.yaml <<END
name: own-$name
protocol: $name
failover: false
roles:
  db: {database: $name, clients: true}
END
    check "$name keeps its data under faults" "$ordeal" run ./$name --workload register \
        --nemesis kill,stop,power-cut --time 40s --clients 3 --rate 30 --seed "$ORDEAL_SEED"
done
check 'nothing is left' nothing_left
done_testing
