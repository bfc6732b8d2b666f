#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# gates.sh NAME: a row of the release gate refuses that bug of README.md, and passes its twin.
# With 'race' it is the bug of tests/stalls, and with 'redis' the early acknowledgement of Redis 8.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "${work:?}" || exit 99
here=$ORDEAL_SRCDIR/tests/directed

# ends STATUS SYSTEM ROW KNOB=VALUE
ends() {
    check_status "$3 with $4 exits with $1" "$1" "${ordeal:?}" gate "$2" release-gate \
        --provider local --only "*-$3" --knob "$4" --seed "$ORDEAL_SEED" --output "runs-$3-$1"
}
# refuses TEXT SYSTEM ROW KNOB BAD GOOD
refuses() {
    ends 1 "$2" "$3" "$4=$5"
    check "it is '$1'" json_is "runs-$3-1"/gates/*-*/gate.json \
        "'$1' in str([a['findings'] for r in j['rows'] for a in r['attempts']])"
    ends 0 "$2" "$3" "$4=$6"
}

for name; do
    case $name in
    stale-snapshot) refuses lost "$here/store" aftermath-action-compact bug "$name" none ;;
    one-block) refuses corrupt "$here/store" large-values bug "$name" none ;;
    current-checksum) refuses lost "$here/store" set-knob-change bug "$name" none ;;
    stale-cache) refuses diverge "$here/raft" long-partition-8000 gap 4000 1000000 ;;
    race)
        need ptrace
        refuses duplicate "$here/../stalls" stalled-threads recycler planted fixed
        ;;
    redis)
        need_release redis-server=8.8.0
        echo "{name: '$here/../real-bugs/redis', binary: '${release:?}'}" >redis.yaml
        ends 1 ./redis.yaml 'knob-values?(-[12])' hz=10
        ends 0 ./redis.yaml knob-values io-threads=1
        ;;
    *) bail_out "no bug '$name'" ;;
    esac
done
check 'nothing is left' nothing_left
done_testing
