#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Under tests/run, a command without --seed has a fixed seed. For users it has a fresh one.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
cd "$work" || exit 99
check 'tests/run names the directory of seeds' [ -d "${ORDEAL_TEST_SEEDS-}" ]

plan() {
    "$ordeal" plan reservation_contention-crash-restart --format json >"$1" || bail_out 'no plan'
}
# as_test NAME SEED: what follows runs as a new test with that seed.
as_test() {
    mkdir "$1"
    export ORDEAL_TEST_SEEDS="$work/$1" ORDEAL_SEED="$2"
}
differ() { ! cmp "$@"; }

for name in first again; do
    as_test $name 5
    plan $name.1
    plan $name.2
    "$ordeal" run reservation_contention-control --provider local --window 1s --output $name.runs >out 2>&1
done
check 'the same test has the same plans' sh -c 'cmp first.1 again.1 && cmp first.2 again.2'
check 'which differ from one another' differ first.1 first.2
seed=$(json first.runs/latest/manifest.json 'j["seed"]')
check 'its run has the same seed' json_is again.runs/latest/manifest.json "j['seed'] == '$seed'"
as_test other 6
plan other.1
check 'another seed has other plans' differ first.1 other.1

unset ORDEAL_TEST_SEEDS
plan user.1
plan user.2
check 'ORDEAL_SEED alone fixes nothing' differ user.1 user.2
done_testing
