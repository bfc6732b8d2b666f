#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# AllocDB from the program that ORDEAL_ALLOCDB names: a run without faults, and one
# in which its operator has work to do.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need env:ORDEAL_ALLOCDB
need_local_nodes

printf 'name: allocdb\nbinary: "%s"\n' "$ORDEAL_ALLOCDB" >"$work/allocdb.yaml"
for nemesis in control crash-restart; do
    check_status "it passes under $nemesis" 0 \
        "$ordeal" run "reservation_contention-$nemesis" --provider local \
        --system "$work/allocdb.yaml" --window 20s
done
done_testing
