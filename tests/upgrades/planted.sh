#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Usage: planted.sh CHANGE...
# A gate catches the planted bug of each change (releases.py), and passes its honest twin.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/upgrades/lib.sh
. "$ORDEAL_SRCDIR/tests/upgrades/lib.sh"
need_local_nodes
need fuse

for change; do
    case $change in
    message) row=rolling ;;
    fsync) row=power-cut ;;
    migration) row=interrupted ;;
    *) row=full-stop ;;
    esac
    releases "$change" bug
    releases "$change" honest
    check_status "$change: the bug fails the gate" 1 gate "./$change-bug" ci --only "*-$row-upgrade"
    check "$change: in the class upgrade" cell_is upgrade violated
    check_status "$change: the honest twin passes" 0 gate "./$change-honest" ci --nemesis upgrade
    check "$change: and its upgrade held" cell_is upgrade proven
done
check 'nothing is left' nothing_left
done_testing
