#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The pages that a newcomer follows, typed as they stand: every command ends as the
# page says.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need_local_nodes

# shellcheck source=tests/lib/page.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/page.sh"

follow TUTORIAL
follow OWN-SYSTEM
check 'the loss was found by what clients saw' json_is runs/latest/manifest.json \
    'any(c["checker"] == "linearizable" and c["verdict"] == "invalid" for c in j["checkers"])'
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
