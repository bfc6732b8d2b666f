#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# OVSDB from Debian on local nodes.  Its double commit is found.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need package:openvswitch-common
cd "${work:?}" || exit 99

check 'ovsdb lacks nothing' "${ordeal:?}" system test ovsdb
check 'it passes without faults' "$ordeal" run ovsdb --nemesis none --time 5s --rate 30
check_status 'a leader that hears nothing is a violation' 1 \
    "$ordeal" run ovsdb-twice --provider local --seed 1
check 'a row was inserted twice' grep 'a read showed .* twice' out
# Its manual allows a repetition after a dropped connection.
check 'although each attempt was answered' \
    sh -c '"$1" history cat runs/latest >events && ! grep -E " n[0-9]+ +(info|unknown|fail) " events' sh "$ordeal"
done_testing
