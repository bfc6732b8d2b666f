#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# hunts.sh NAME: a hunt with default options finds that bug of README.md. With 'none' it finds
# nothing, and with 'redis' the early acknowledgement of Redis 8.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
need local-nodes fuse
cd "${work:?}" || exit 99
here=$ORDEAL_SRCDIR/tests/directed

# finds TEXT TIME SYSTEM [OPTION...]: a trial of chance.sh.
finds() {
    text=$1 time=$2
    shift 2
    "${ordeal:?}" hunt "$@" --time "$time" --seed "${trial_seed:?}" --fresh --max-findings 1 \
        --no-shrink --output runs --format json >hunt.json
    case $? in
    0) return 1 ;;
    1) json_is hunt.json "'$text' in str([(f['signatures'], f['text']) for f in j['findings']])" || return 2 ;;
    *) return 2 ;;
    esac
}

case $1 in
none)
    check 'a store that refuses large values has no finding' "$ordeal" hunt "$here/store" \
        --knob request_bytes_max=100000 --time 5m --seed "$ORDEAL_SEED" --output runs
    ;;
redis)
    need_release redis-server=8.8.0
    echo "{name: '$ORDEAL_SRCDIR/tests/real-bugs/redis', binary: '${release:?}'}" >redis.yaml
    check_rate 'Redis loses a write' 80 finds lost 3m ./redis.yaml
    check 'its saved state aims at the acknowledgement' \
        grep -q early_ack runs/hunts/*/finding-1/*/state/scenario.yaml
    ;;
stale-cache) check_rate "$1" 70 finds diverge 5m "$here/raft" ;;
one-block) check_rate "$1" 80 finds linearizable 5m "$here/store" --knob "bug=$1" ;;
*) check_rate "$1" 80 finds lost 5m "$here/store" --knob "bug=$1" ;;
esac
check 'nothing is left' nothing_left
done_testing
