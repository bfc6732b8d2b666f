#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/REPLAY.md, typed as it stands: from a hunt's finding to a stack trace.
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
done_testing
