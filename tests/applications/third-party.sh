#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# third-party.sh NAME bug|safe: a default run finds the bug of an application in real/, or
# its safe variant passes 'gate ci'. The bugs of Prefect and Vendure are races, so they are searches.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
need local-nodes fuse package:postgresql
if [ "$1" = kea ]; then need release:base-files=12; else need micromamba; fi
cd "${work:?}" || exit 99
export ORDEAL_PROVIDER=local CONDA_PKGS_DIRS="$work/packages"
"$ORDEAL_SRCDIR/tests/applications/real/install" "$1" >fetch 2>&1 ||
    bail_out "install: $(tail -n 1 fetch)"

finds() {
    trial_seed=$ORDEAL_SEED
    check "$1" run_shows "$2" "$3" "$4"
}
passes() {
    check "$1 passes the gate" "${ordeal:?}" gate "$1" ci --seed "$ORDEAL_SEED"
}
pool='double_allocation|stale_read'

case $1-$2 in
kea-bug) # The power cut can also undo a release, which leaks the address.
    finds 'a power cut frees a leased address' '^found +(double allocation|stale read).* power-cut' \
        "$pool|pool_leak" ./kea
    ;;
kea-safe) passes ./kea/postgres.yaml ;;
parse-bug)
    finds 'a batch is executed twice' '^found +duplicate execution.* without any fault' \
        'duplicate_execution|linearizable' ./parse/batch.yaml
    ;;
parse-safe) passes ./parse/no-crashes.yaml ;;
prefect-bug) # A power cut can also lose a lease's file, which leaks its slot.
    check_rate 'a double release frees two slots' 70 \
        run_shows '^found .* without any fault' "$pool|pool_leak" ./prefect
    ;;
vendure-bug)
    check_rate 'two customers buy the last item' 70 \
        run_shows '^found +double allocation.* without any fault' "$pool" ./vendure
    ;;
vendure-safe) passes ./vendure/early.yaml ;;
*) bail_out "no case '$1 $2'" ;;
esac
check 'nothing is left' nothing_left
done_testing
