#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Planted bugs that need a partition or a power cut are found on virtual machines,
# by the checkers that must fire and no others; gate.sh has one that shows at
# once.  tests/replica/bug-matrix tries all of them with many seeds.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
cd "$work" || exit 99

# caught BUG SCENARIO: by the first run of a gate's row.
caught() {
    cp "$ORDEAL_SRCDIR/tests/replica/planted/$2.yaml" "$work"
    echo "{id: planted, runs: [{scenario: ./$2.yaml, bug: $1}]}" >"$work/suite.yaml"
    "$ordeal" gate "$work/suite.yaml" --seed "$ORDEAL_SEED" --format json >"$work/gate.json" &&
        json_is "$work/gate.json" '[a["status"] for a in j["rows"][0]["attempts"]] == ["passed"]'
}

check 'stale-read is caught' caught stale-read deposed
check 'no-fsync is caught' caught no-fsync power-loss
done_testing
