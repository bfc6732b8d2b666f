#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Prefect frees two slots for one lease that is released twice at once. It needs jq:
#   prefect-double-release.sh prefect/app
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
export PREFECT_HOME="$work" DO_NOT_TRACK=1 PREFECT_SERVER_UI_ENABLED=false
serve http://127.0.0.1:24200/api/ready python -m prefect server start --analytics-off --host 127.0.0.1 --port 24200
limits=http://127.0.0.1:24200/api/v2/concurrency_limits

acquire() { http -f --retry 5 -d "{\"names\": [\"$1\"], \"slots\": 1}" $limits/increment-with-lease | jq -ce '{lease_id}'; }

for name in a b c d e; do
    http -f -o /dev/null -d "{\"name\": \"$name\", \"limit\": 2}" $limits/
    if ! kept=$(acquire $name) || ! released=$(acquire $name); then give_up 'no slot was granted'; fi
    http --parallel --parallel-immediate --no-progress-meter -d "$released" \
        $limits/decrement-with-lease $limits/decrement-with-lease
    used=$(http $limits/$name | jq .active_slots)
    echo "$kept is still held; slots in use: $used"
    [ "$used" != 0 ] || exit 1
done
