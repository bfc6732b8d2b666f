#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# No test drops out of both checks unnoticed: each test in the tree is on their
# lists, or tests/ci/unchecked names it.  tests/check-all fails if a listed test
# did not run.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
unset MAKEFLAGS MAKELEVEL
export LC_ALL=C

for list in checked nightly; do
    make -s -C "$ORDEAL_BUILDDIR" "list-$list" >"$work/listed" || bail_out "make list-$list"
    sort -u "$work/listed" >"$work/$list"
done
cd "$ORDEAL_SRCDIR" || exit 99
# C tests go by the names of their programs.  Other tests are executable.
{
    find tests -name 'test-*.c' -o -name 'fuzz-*.c' | sed 's,.*/,,; s/\.c$//'
    find tests -mindepth 2 -maxdepth 2 -type f -perm -u+x \
        -not -path 'tests/bench/*' -not -path 'tests/lib/*'
} | sort -u >"$work/tree"
section() {
    sed -n "/^\[$1\]/,/^\$/p" tests/ci/unchecked | grep -v '^\[' | xargs -n 1
}
section nightly | sort >"$work/by-night"
section helpers | sort - "$work/by-night" >"$work/unchecked"
cd "$work" || exit 99

check 'the tests that neither check runs are those of tests/ci/unchecked' \
    sh -c 'comm -23 tree checked | diff unchecked -'
check 'the nightly runs those that are left to it' \
    sh -c 'comm -23 nightly checked | diff by-night -'
done_testing
