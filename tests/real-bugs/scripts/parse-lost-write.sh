#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Parse Server calls a retry a duplicate, although the first request never wrote. That
# request waits for a row lock, and then loses its connection to the database. It needs jq:
#   pg_virtualenv parse-lost-write.sh parse/app
# shellcheck source=tests/real-bugs/scripts/parse.sh
. "$(dirname "$0")/parse.sh"

score=$url/classes/Score/$(parse -d '{"n": 0}' $url/classes/Score | jq -r .objectId)
write() { parse -X PUT -H 'X-Parse-Request-Id: one' -d '{"n": 1}' -w '\n' "$score"; }

# backend EVENT: prints the pid of the backend that waits for this.
backend() {
    for _ in $(seq 100); do
        ! psql -XAtc "select pid from pg_stat_activity where wait_event = '$1'" | grep . || return 0
        sleep 0.2
    done
    give_up "no backend waits for $1"
}

psql -Xqc 'select from "Score" for update; select pg_sleep(60)' >/dev/null 2>&1 &
holder=$(backend PgSleep) || exit 2
write &
first=$!
writer=$(backend transactionid) || exit 2
psql -Xqc "select pg_terminate_backend($writer, 10000), pg_terminate_backend($holder)" >/dev/null
wait $first
write | tee retry
n=$(parse "$score" | jq -e .n) || give_up 'the object cannot be read'
echo "n is $n"
[ "$n" = 1 ] || ! grep -q 'Duplicate request' retry
