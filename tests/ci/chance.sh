#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# tests/lib/chance.sh forgives a miss, and nothing else.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"

# Stands in for Ordeal.  Each word of $results is a run: its exit status, and the checker that fires.
ordeal=scripted_run
scripted_run() {
    result=${results%% *} results=${results#* }
    verdict=invalid
    [ -n "${result#?}" ] || verdict=valid
    echo "{\"checkers\": [{\"checker\": \"${result#?}\", \"verdict\": \"$verdict\"}]}" |
        tee "$work/runs/latest/manifest.json"
    return "${result%%[a-z]*}"
}
# gives PATTERN PERCENT RUNS RESULTS: the last result repeats.
gives() (
    work=$work/inner results=$4
    mkdir -p "$work/runs/latest"
    check_rate point "$2" "$3" run_shows bug 'bug|sequel' | grep "^$1"
)

check 'misses within the bound pass' gives ok 80 5 '0 0 1sequel 0 1bug'
check 'one more fails' gives 'not ok' 80 5 '0 0 0 0 0 1bug'
check 'at 90 %, five of ten pass' gives ok 90 10 '0 0 0 0 0 1bug'
check 'and four fail' gives 'not ok' 90 10 '0 0 0 0 0 0 1bug'
check 'a false alarm fails' gives 'not ok' 80 5 '1other 1bug'
check 'so does a run without a verdict' gives 'not ok' 80 5 '3 1bug'
check 'a bound that requires nothing is refused' gives 'Bail out' 50 3 1bug
done_testing
