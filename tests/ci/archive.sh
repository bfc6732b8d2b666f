#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The source archive has every file of the tree, and its commit.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need git

has_all_files() {
    git -C "$ORDEAL_SRCDIR" ls-files ':!.gitignore' >"$work/files" || return
    while read -r file; do
        [ -e "$work/archive/$file" ] || echo "not in EXTRA_DIST: $file"
    done <"$work/files" | { ! grep .; }
}
check 'make distdir succeeds' make -s -C "$ORDEAL_BUILDDIR" distdir distdir="$work/archive"
[ ! -e "$ORDEAL_SRCDIR/.git" ] || check 'no file is missing' has_all_files
check 'it has the commit' \
    [ "$("$work/archive/packaging/find-commit")" = "$("$ORDEAL_SRCDIR/packaging/find-commit")" ]
done_testing
