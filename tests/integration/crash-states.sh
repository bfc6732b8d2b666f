#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Every disk that a power cut may leave at one moment of a run is started from.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest

need_local_nodes
need fuse
short() {
    "$ordeal" run reservation_contention-control --window 4s --quiet "$@"
}

"$ordeal" doctor --provider local >"$work/doctor"
check 'the doctor offers power cuts' grep 'loses what was not flushed' "$work/doctor"
check 'a run without logs of its disks' short
check_status 'has none to start from' 64 "$ordeal" crash-states "$bundle"
check 'why' grep -e '--record-disks' "$work/err"
check 'a run with them' short --record-disks
check 'the honest replica recovers' "$ordeal" crash-states "$bundle" -n 6
check 'also when one node loses power earlier' \
    "$ordeal" crash-states "$bundle" -n 4 --node n2 --at 3s
check 'one that acknowledges before it flushes' short --record-disks --bug no-fsync
check_status 'does not' 1 "$ordeal" crash-states "$bundle"
check 'and loses what was acknowledged' grep -E 'violation|does not serve' "$work/out"
sed 's/^/# /' "$work/out"
blocks() {
    "$ordeal" run block_register-control --window 4s --clients 20 --quiet --record-disks "$@"
}
check 'writes that change something' blocks
check 'the honest replica recovers before each flush' \
    "$ordeal" crash-states "$bundle" --moments 4 --first 3 -n 1
check 'a log without checksums' blocks --bug unchecked-log
check_status 'takes a torn entry for a whole one' 1 \
    "$ordeal" crash-states "$bundle" --moments 20 --first 3 -n 3
sed 's/^/# /' "$work/out"
check_status 'one moment or many' 64 "$ordeal" crash-states "$bundle" --moments 2 --at 3s
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
