#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/guides/REPLAY.md and docs/tutorial/RAFT.md, typed as they stand: every command ends as its page says.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need local-nodes fuse gdb
# shellcheck source=tests/replay/lib.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"
# shellcheck source=tests/lib/page.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/page.sh"

follow REPLAY
check 'the hunt offers the replay' grep -q 'ordeal replay' runs/hunts/*/report.html
check 'gdb shows the stack of the server' says 0 '^#[0-9]+ .*PyEval_EvalFrame' \
    sh "$(grep -l -e '--gdb' command-*)"

# Both pages plant the same bug and hunt it alike, so the tutorial goes on with this finding.
hunt=$(sed -n '/^ordeal hunt/s/ --pin//p' command-*)
for line in "$(grep -h '^sed' command-*)" "$hunt"; do
    check 'the tutorial has the same command' grep -xF -e "$line" "$ORDEAL_SRCDIR/docs/tutorial/RAFT.md"
done
rm -r raft
ln -s REPLAY "$work/RAFT"
follow RAFT "$hunt"

set -- runs/hunts/raft-*/finding-1/*/manifest.json
check 'the bug was found by what clients saw' json_is "$1" \
    'any(c["checker"] == "linearizable" and c["verdict"] == "invalid" for c in j["checkers"])'
check 'it is a stale read' grep 'stale read' "${1%/*}/summary.md"
check 'the fix restores the example' cmp raft/server.py "$ORDEAL_SRCDIR/systems/example/raft/server.py"
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
