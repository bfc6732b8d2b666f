#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The example of docs/HUNT.md, typed as it stands: every command ends as the chapter says.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need local-nodes fuse gdb
# shellcheck source=tests/replay/lib.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"
# shellcheck source=tests/lib/page.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/page.sh"

follow HUNT/from-a-bug-to-its-fix
gdb=$(sed 's/ordeal replay/& bug\/bundle/' "$(grep -l -e '--gdb' command-*)")
check 'gdb shows the stack of the server' says 0 '^#[0-9]+ .*PyEval_EvalFrame' sh -c "$gdb"

set -- runs/hunts/raft-*/finding-1/*/manifest.json
check 'the bug was found by what clients saw' json_is "$1" \
    'any(c["checker"] == "linearizable" and c["verdict"] == "invalid" for c in j["checkers"])'
check 'it is a stale read' grep 'stale read' "${1%/*}/summary.md"
check 'the fix restores the example' cmp raft/server.py "$ORDEAL_SRCDIR/systems/example/raft/server.py"
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
