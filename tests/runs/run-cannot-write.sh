#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A bundle that cannot be written to its end is the machine's fault, not ours.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm

# Where a directory is in the way, no file is written, for root neither.
run_in_the_way() {
    "$ordeal" run reservation_contention-control --window 3s &
    while ! mkdir "$ORDEAL_OUTPUT/current/analysis.json"; do
        kill -0 $! || break
        sleep 1
    done 2>/dev/null
    wait $!
}
check_status 'the run comes to infra' 3 run_in_the_way
check 'and names the file' grep -q '^why  *infra: analyse: .*analysis.json' "$work/out"
check 'nothing is called internal' \
    sh -c '! grep internal "$1"' sh "$work/out"
done_testing
