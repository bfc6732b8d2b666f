#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# OVSDB from Debian on local nodes.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need package:openvswitch-common
cd "${work:?}" || exit 99

check 'ovsdb lacks nothing' "${ordeal:?}" system test ovsdb
check 'it passes without faults' "$ordeal" run ovsdb --nemesis none --time 5s --rate 30

cat >replace.yaml <<'END'
id: replace
system: ovsdb
workload: {name: register, clients: 8, rate: 100}
window: 10s
nemesis:
  faults: [{fault: member-replace, target: one-backup, at: [1s, 5s], duration: 1s}]
END
check 'its known findings silence the error of a removed member' \
    "$ordeal" run replace.yaml --provider local --strict \
    --known "$ORDEAL_SRCDIR/systems/ovsdb/known.yaml"
check 'which clients got' sh -c '"$1" history cat runs/latest | grep unknown_database' sh "$ordeal"
done_testing
