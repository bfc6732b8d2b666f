#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A plan of twelve faults, of which a planted bug needs two in order, is shrunk to
# three at most, over local nodes.  The seed is that of a plan which has the two.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
scenario=$ORDEAL_SRCDIR/tests/machines/twelve-faults.yaml

check_status "the violation is found" 1 \
    "${ordeal:?}" run "$scenario" --provider local --bug deposed-restart --seed 1
check_status "it is shrunk" 0 \
    "$ordeal" shrink "$(readlink -f "$ORDEAL_OUTPUT/latest")" --lanes "$ORDEAL_CASES" --format json
json "$work/out" '"\n".join(s["text"] for s in j["steps"])' | sed 's/^/# /'
note "$(json "$work/out" '"%d runs in %d s" % (j["runs"], j["spent_ms"] / 1000)')"
check "from twelve faults to three at most" json_is "$work/out" \
    'j["before"]["faults"] == 12 and j["after"]["faults"] <= 3'
check "the result fails again" json_is "$work/out" 'j["odds"]["failed"] > 0'
done_testing
