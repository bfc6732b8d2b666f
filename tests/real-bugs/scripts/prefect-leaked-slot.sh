#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Prefect grants a lease that is only in the page cache, and never frees its slot
# once that file is lost, as in a power cut. It needs jq and strace, and takes three minutes:
#   pg_virtualenv prefect-leaked-slot.sh prefect/app
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
export PREFECT_HOME="$work" DO_NOT_TRACK=1 PREFECT_SERVER_UI_ENABLED=false
export PREFECT_SERVER_CONCURRENCY_LEASE_STORAGE=prefect.server.concurrency.lease_storage.filesystem
PREFECT_SERVER_DATABASE_CONNECTION_URL=$(database_url | sed s/postgres/postgresql+asyncpg/)
export PREFECT_SERVER_DATABASE_CONNECTION_URL
limits=http://127.0.0.1:24201/api/v2/concurrency_limits

start() {
    serve http://127.0.0.1:24201/api/ready "$@" python -m prefect server start --analytics-off --host 127.0.0.1 --port 24201
}
acquire() {
    http -o /dev/null -w '%{http_code}' -d "{\"names\": [\"$1\"], \"slots\": 1, \"lease_duration\": 60}" $limits/increment-with-lease
}
lease() {
    http -f -o /dev/null -d "{\"name\": \"$1\", \"limit\": 1}" $limits/
    [ "$(acquire "$1")" = 200 ] || give_up 'no slot was granted'
}
used() { http $limits/"$1" | jq .active_slots; }

start strace -D -f --seccomp-bpf -o calls -e 'trace=/^(rename.*|f(data)?sync|sync|syncfs)$'
lease kept
cp -a concurrency_leases on-disk
lease lost
kill -KILL "$server"
wait "$server"
grep concurrency_leases calls || give_up 'no lease was written'
! grep -E 'sync[a-z]*\(' calls || exit 0

# Nothing was synced, so the disk may hold the directory as it was before the second lease.
rm -r concurrency_leases
mv on-disk concurrency_leases
start
sleep 120
[ "$(used kept)" = 0 ] || give_up 'the lease that kept its file has not expired'
echo "after twice the leases' TTL: slots in use: $(used lost); a request for one gets $(acquire lost)"
[ "$(used lost)" = 0 ]
