#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Each planted bug of README.md shows in its scenario, which passes without it.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "$ORDEAL_SRCDIR/tests/directed" || exit 99

# ends STATUS NAME KNOB=VALUE
ends() {
    check_status "$2 with $3 exits with $1" "$1" \
        "${ordeal:?}" run "./$2.yaml" --knob "$3" --seed "$ORDEAL_SEED" --output "${work:?}/runs"
}
found() {
    check "it is '$1'" json_is "$work/runs/latest/manifest.json" \
        "any('$1' in f['signature'] + f['text'] for f in j['findings'])"
}

for bug in stale-snapshot current-checksum; do
    ends 0 $bug bug=none
    ends 1 $bug bug=$bug
    found lost
done
ends 0 one-block bug=none
check 'the bundle has no large value' test "$(du -sk "$work/runs/latest/" | cut -f1)" -lt 2000
ends 0 one-block request_bytes_max=10000
ends 1 one-block bug=one-block
found 'corrupt from byte 65536'
# largest STATUS KNOB=VALUE
largest() {
    check_status "large-values with $2 exits with $1" "$1" \
        "$ordeal" run ./store --nemesis large-values --workload register --knob "$2" --output "$work/runs"
}
largest 1 bug=limit-937500
found 'truncated to 937500 of'
largest 0 request_bytes_max=10000
ends 0 stale-cache gap=1000000
ends 1 stale-cache gap=300
found diverge
check 'nothing is left' nothing_left
done_testing
