#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The diagnosis of the replica's planted bugs, compared with where each acted.
# diagnosis.sh [SEEDS [BUG...]]: up to ten seeds of each bug by default, twenty of rare ones.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
[ $# -gt 0 ] || set -- 10
python3 "$ORDEAL_SRCDIR/tests/diagnosis/planted.py" "$@"
