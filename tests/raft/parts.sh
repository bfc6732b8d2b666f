#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Four parts of a crash walk share its points, and the next night goes on from
# their merge.  'parts.sh SECONDS' gives each part that budget, and compares them
# with one hunt of four times as much.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
need fuse
cd "$work" || exit 99
seconds=${1:-45}

walk() { "$ordeal" hunt "$ORDEAL_SRCDIR/tests/raft" --nemesis crash-points --lanes 1 --quiet "$@"; }
# visited DIR...: the names of the points that these hunts have visited.
visited() {
    for dir in "$@"; do
        json "$dir/catalogue.json" '"\n".join(n for n, p in j["walk"]["points"].items() if "round" in p)'
    done | grep . | sort
}

for part in 1 2 3 4; do
    walk --part $part/4 --time "${seconds}s" --output parts >"part-$part.out" 2>&1
    note "$(grep '^walk' "part-$part.out")" "$(tail -n 1 "part-$part.out")"
done
visited parts/hunts/* >all
check 'the parts visit crash points' [ "$(wc -l <all)" -ge 8 ]
check 'and none twice' [ -z "$(uniq -d all)" ]
check 'no part has learned from another' sh -c '! grep continues parts/hunts/*/hunt.json'
check_status 'their merge passes' 0 "$ordeal" merge parts --output runs
merged=$(echo runs/hunts/*)
check 'its catalogue has the points of all' [ "$(visited "$merged")" = "$(cat all)" ]

walk --part 2/4 --time 1s --output runs --format json >next.json
check 'the next night starts from the merge' json_is next.json \
    "j['continues'] == '${merged##*/}' and j['crash_points']['visited'] >= $(wc -l <all)"
set -- "${1-}" parts/hunts/*
rm -r "$3"
check_status 'with a part deleted it is insufficient' 4 "$ordeal" merge parts --output again
check 'and names the part' grep '^not tested: part 2/4 is missing' out

if [ -n "$1" ]; then
    check_status 'one hunt passes' 0 walk --time "$((4 * seconds))s" --output whole
    together=$(wc -l <all) alone=$(visited whole/hunts/* | wc -l)
    check "four parts visit $together points, one hunt $alone" [ $((10 * together)) -ge $((9 * alone)) ]
fi
check 'nothing is left' nothing_left
done_testing
