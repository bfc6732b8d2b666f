#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What tells builds apart: the commit in clones, archives and bundles.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need git
cd "$work" || exit 99

commit=$("$ORDEAL_SRCDIR/packaging/find-commit")
release=$(sed -n 's/^AC_INIT(\[ordeal\], \[\([0-9.]*\)\].*/\1/p' "$ORDEAL_SRCDIR/configure.ac")
version=$release${commit:++g$commit}
check "--version is $version" [ "$("$ordeal" --version)" = "ordeal $version" ]
check 'the replica, whose file is a build under test, has no commit' \
    [ "$("$ordeal-replica" --version)" = "ordeal-replica $release" ]
check 'the packages have this release' grep "^ordeal ($release)" "$ORDEAL_SRCDIR/debian/changelog"
check 'so has the changelog' grep "^## $release" "$ORDEAL_SRCDIR/CHANGELOG.md"
if have 'a bundle has the version' local-nodes; then
    "$ordeal" run reservation_contention-control --provider local --window 1s >out 2>&1
    check 'a bundle has the version' json_is runs/latest/manifest.json "j['ordeal'] == '$version'"
fi

# finds TREE COMMIT
finds() { found=$("$1/packaging/find-commit") && echo "found '$found'" && [ "$found" = "$2" ]; }
mkdir -p clone/packaging archive
cp "$ORDEAL_SRCDIR/.gitattributes" clone
cp "$ORDEAL_SRCDIR/packaging/find-commit" clone/packaging
echo '$Format:%H$' >clone/packaging/commit
cp -R clone copy
git init -q clone
check 'a repository without a commit has none' finds clone ''
git -C clone add . && git -C clone -c user.name=x -c user.email=x@example.org commit -qm First
commit=$(git -C clone rev-parse HEAD | cut -c1-12)
mv copy clone
check 'a clone has its commit, whatever is untracked' finds clone "$commit"
check 'a copy does not take that of the repository around it' finds clone/copy ''
git -C clone archive HEAD | tar -xC archive
check "git's archive has the same" finds archive "$commit"
echo >>clone/.gitattributes
check 'an edit is marked' finds clone "$commit.dirty"
done_testing
