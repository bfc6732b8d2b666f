#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The unit tests under AddressSanitizer and UBSan, in a build tree of their own.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need clang package:libclang-rt-dev
mkdir -p "$ORDEAL_BUILDDIR/sanitizers" && cd "$ORDEAL_BUILDDIR/sanitizers" || exit 99
[ -e config.status ] || "$ORDEAL_SRCDIR/configure" -q CC=clang CFLAGS='-g1 -O0' \
    --enable-werror --enable-sanitizers || bail_out 'configure failed'

unset ORDEAL_NIGHTLY ORDEAL_OUTPUT ORDEAL_IGNORE_STARVATION
HOT_CFLAGS=-O1 "$ORDEAL_SRCDIR/tests/run" --build . unit test-provider test-remote-ssh >&2
check 'the unit tests pass with sanitizers' [ $? = 0 ]
done_testing
