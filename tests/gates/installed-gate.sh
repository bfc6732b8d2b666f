#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Results of tests go from a build tree to where its programs are installed: a
# staged and a stripped installation take them, another build does not.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

# Without an image no run begins here.
export ORDEAL_CACHE_DIR="$work/no-image"

# install_into DIR TARGET: under DIR; the tree is built, so nothing is made.
# What make told this test of its own jobs is not for that make.
install_into() {
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -C "$ORDEAL_BUILDDIR" "$2" \
        DESTDIR="$1" >"$work/make" 2>&1 && return
    tail -n 20 "$work/make"
    return 1
}
results="$work/tests-results.json"

# Of a tree that stands for all: one test passed, the others were not run.
mkdir "$work/tree"
echo ':global-test-result: PASS' >"$work/tree/test-checkers.trs"
check_status 'a tree leaves its results' 0 env ORDEAL_COMMIT=abc \
    "$ordeal" gate --tests "$work/tree" --write-tests "$results"

check 'the programs are installed' install_into "$work/plain" install
check 'and without symbols' install_into "$work/stripped" install-strip
plain=$(find "$work/plain" -path '*/bin/ordeal' -type f)
stripped=$(find "$work/stripped" -path '*/bin/ordeal' -type f)
# Each would cost more to load than a small history to judge.
check 'ordeal-check links neither libvirt, SSH nor curl' sh -c \
    'ldd "$1" >"$2" && ! grep -E "lib(virt|ssh|curl)" "$2"' sh \
    "$ORDEAL_BUILDDIR/ordeal-check" "$work/libraries"

# dpkg-buildpackage stops at an installed file that no package has.
unpackaged() {
    (cd "$(dirname "$plain")/.." && find . -type f) | sed 's|^\.|usr|' |
        while read -r file; do
            grep -hv '^#' "$ORDEAL_SRCDIR"/debian/*.install | {
                while read -r pattern _; do
                    # shellcheck disable=SC2254 # it is a pattern
                    case $file in $pattern | $pattern/*) exit ;; esac
                done
                echo "$file"
            }
        done
}
check 'each installed file is in a Debian package' [ -z "$(unpackaged)" ]
# So two builds in different places are the same.
names_the_source() {
    grep -rlF "$(cd "$ORDEAL_SRCDIR" && pwd)/" "$work/stripped"
}
check 'no installed file names the source tree' \
    [ -z "$(names_the_source)" ]
# Of what systems ship, programs are executed on nodes.
programs_of() {
    (cd "$1" && find systems -type f -perm -100 ! -name '*.c' | sort)
}
share=$(dirname "$plain")/../share/ordeal
check "programs of systems stay programs" \
    [ "$(programs_of "$share")" = "$(programs_of "$ORDEAL_SRCDIR")" ]
smaller() {
    [ "$(stat -c %s "$stripped")" -lt "$(stat -c %s "$plain")" ]
}
check 'which changes them' smaller

# The gate itself: no row can run, and what the tests prove is in the table of
# claims.
for of in plain stripped; do
    program=$plain
    [ $of = plain ] || program=$stripped
    check_status "$of: a gate takes the results" 4 \
        "$program" gate ci --claims --tests "$results" \
        --output "$work/$of-runs" --metrics "$work/$of.prom"
    check "$of: metrics are where they are wanted" grep -qx \
        'ordeal_gate_status{suite="ci",system="replica",status="insufficient"} 1' "$work/$of.prom"
    check "$of: they count" json_is \
        "$(echo "$work/$of-runs"/gates/ci-*/gate.json)" \
        '[l["proven"] for c in j["claims"] for l in c["levels"] if c["id"] == "no_stale_read" and l["level"] == "L0"] == [True]'
    check "$of: and those that are missing do not" grep -q \
        'test-engine-lease was not run' "$work/out"
done

# Another build: a byte of the program's build id is different.
cat >"$work/rebuild" <<'END'
import sys
path = sys.argv[1]
note = bytes.fromhex("040000001400000003000000") + b"GNU\0"
data = bytearray(open(path, "rb").read())
at = data.index(note) + len(note)
data[at] ^= 1
open(path, "wb").write(data)
END
check 'another build is made' python3 "$work/rebuild" \
    "$plain-replica"
check_status 'it refuses the results' 64 \
    "$plain" gate ci --tests "$results" \
    --output "$work/other-runs"
check 'and says why' grep -q 'another build (commit abc)' "$work/err"
check_status 'and the tree of the first' 64 \
    "$plain" gate ci --tests "$ORDEAL_BUILDDIR" \
    --output "$work/other-runs"
check 'with its name' grep -q "$ORDEAL_BUILDDIR has another build" "$work/err"
check_status 'the stripped one takes the tree' 4 \
    "$stripped" gate ci --tests "$ORDEAL_BUILDDIR" \
    --output "$work/tree-runs"

# As after an upgrade of the package during a gate.
exec 3<"$stripped"
rm "$stripped"
check_status 'a gate whose program is gone is infra' 3 \
    /proc/self/fd/3 gate ci --provider local --output "$work/gone-runs"
check 'and names the program' grep -qF "$stripped (deleted)" "$work/err"
done_testing
