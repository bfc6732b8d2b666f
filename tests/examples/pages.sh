#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# pages.sh CHAPTER[/ANCHOR]...: their commands end as the manual says.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
# shellcheck source=tests/lib/page.sh
. "$ORDEAL_SRCDIR/tests/lib/page.sh"

# violated PROPERTY BUNDLE...: the last bundle violates it.
# shellcheck disable=SC2317 # 'check' calls it
violated() {
    for bundle; do :; done
    json_is "$bundle/manifest.json" \
        "any(p['property'] == '$1' and p['state'] == 'violated' for p in j['properties'])"
}

for page; do
    [ "$page" != TUTORIAL ] || need package:postgresql package:python3-psycopg2
    follow "$page"
    case $page in
    TUTORIAL)
        check 'a crash loses a label' violated api_durability runs/wallet-api-standard/2*
        check 'the power cut loses a write' violated lost_write runs/wallet-counter-power-cut/2*
        check 'a retry counts twice' violated duplicate_execution runs/wallet-counter-control/2*
        ;;
    *release) check 'the gate has rows for the upgrade' grep full-stop-upgrade runs/gates/*/summary.md ;;
    esac
done
check 'nothing is left' nothing_left
done_testing
