#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/EXPLORING.md, typed as it stands: every command ends as the page says.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
# shellcheck source=tests/lib/page.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/page.sh"

steps_of() { sed -n '/^steps:/,/^```/ { s/, after: [0-9.]*s//; /^- /p; }' "$1"; }

follow EXPLORING
check 'the saved steps are those of the page' \
    [ "$(steps_of stale-read.yaml)" = "$(steps_of "$ORDEAL_SRCDIR/docs/EXPLORING.md")" ]
check 'nothing is left' [ ! -e "${work:?}/ordeal-$(id -u)" ]
done_testing
