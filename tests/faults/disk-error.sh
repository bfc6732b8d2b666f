#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A failed write, a restart and a power cut, some times (an argument): the honest
# replica is never blamed.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
check_status 'the honest replica passes each time' 0 "$ordeal" run \
    "$ORDEAL_SRCDIR/tests/faults/disk-error-once.yaml" --repeat "${1:-2}" \
    --output "$work/runs"
grep -E '^(repeat|passed|violation)' "$work/out" | sed 's/^/# /'
done_testing
