#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The ways to local nodes, each in a minimal Debian: the README's commands in a
# clone, the tarball, and the commands of the Containerfile.  One build serves
# all of them.  It downloads some 400 MB, so it is part of check-nightly.
#
# Functions are called by 'check'; '$' in quotes is for the tree's shell.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

need root debootstrap micromamba git unshare
# shellcheck source=tests/lib/bare-root.sh
. "$ORDEAL_SRCDIR/tests/lib/bare-root.sh"
builder=$work/builder twelve=$work/twelve image=$work/image

# inside TREE USER SCRIPT: also notes the last line that it printed.
inside() {
    enter "$1" "$2" sh -ec "$3" >"$work/said" 2>&1
    inside_status=$?
    tail -n 20 "$work/said"
    return "$inside_status"
}
said() { grep -E "$1" "$work/said"; }
note_verdict() { note "$(grep -E '^passed' "$work/said")"; }

# stage NAME: the RUN commands of that stage of the Containerfile.
stage() {
    awk -v wanted="$1" '/^FROM / { stage = $4 } stage == wanted && /^(RUN| )/' \
        "$ORDEAL_SRCDIR/packaging/Containerfile" | sed 's/^RUN //'
}

# ---- from a clone ----

check 'a minimal Debian 12' bare_root bookworm "$builder"
cp -a "$builder" "$twelve"
minimal=$(packages_of "$builder")
check 'GCC 16 is installed' add_gcc "$builder"
git clone -q "file://$ORDEAL_SRCDIR" "$builder/src" || bail_out 'git clone'
readme=$(awk '/^.\/bootstrap build/ { found = 1 } found && /^```/ { exit } found' \
    "$builder/src/README.md")
check "the README's commands give a verdict" inside "$builder" root "cd /src; $readme"
check 'it is a pass' said '^passed'
note_verdict
check "the clone's program does its job in another directory" \
    main_job "$builder" root /src/build
note "new packages with the compiler: $(($(packages_of "$builder") - minimal))"
check 'none of them is for virtual machines' \
    sh -c '! grep -E "^Package: .*(libvirt|qemu|nbd)" "$1/var/lib/dpkg/status"' sh "$builder"
check_status 'an image cannot be built' 3 enter "$builder" root /src/build/ordeal image build
check 'it says how to get there' grep -F './bootstrap image' "$work/err"

ln -s src/build "$builder/build"
check "the Containerfile makes the tarball" inside "$builder" root "$(stage build)"
tarball=$(echo "$builder"/src/build/ordeal-*.tar.gz)
unlicensed() {
    for library in "$builder"/opt/ordeal/lib/ordeal/bundled/*; do
        (cd "$builder/opt/ordeal/share/doc/ordeal/licences" &&
            [ -s "$(awk -v l="${library##*/}" '$1 == l { print $2 }' SOURCES)" ]) ||
            echo "$library"
    done
}
check 'each bundled library has its licence' [ -z "$(unlicensed)" ]

# ---- from the tarball ----

# from_tarball NAME TREE: an ordinary user unpacks it and gets a verdict.
from_tarball() {
    before=$(packages_of "$2")
    check "$1: the image's packages are installed" \
        inside "$2" root "$(stage image); useradd -m tester"
    added=$(($(packages_of "$2") - before))
    check "$1: they are at most 80 ($added)" [ "$added" -le 80 ]
    check "$1: there is no compiler" test ! -e "$2/usr/bin/cc"
    cp "$tarball" "$2/tmp/ordeal.tar.gz"
    begun=$(date +%s)
    check "$1: a user runs the tarball" inside "$2" tester '
        tar -xf /tmp/ordeal.tar.gz && PATH=$(echo "$PWD"/ordeal-*/bin):$PATH
        ordeal system new kv && ordeal run ./kv --time 40s'
    took=$(($(date +%s) - begun))
    note_verdict
    note "$1: $took s"
}
from_tarball 'Debian 12' "$twelve"
check 'a minimal Debian 13' bare_root trixie "$image"
from_tarball 'Debian 13' "$image"

cp "$ORDEAL_SRCDIR/tests/histories/stale-read.jepsen" "$image/tmp"
check 'it can be moved to a place that nodes do not see' \
    inside "$image" tester 'mv ordeal-* "/tmp/a place"'
check_status 'ordeal check finds a stale read' 1 enter "$image" tester \
    '/tmp/a place/bin/ordeal' check /tmp/stale-read.jepsen
check_status 'so does ordeal-check' 1 enter "$image" tester \
    '/tmp/a place/bin/ordeal-check' /tmp/stale-read.jepsen
check 'it does its job from there' main_job "$image" tester '/tmp/a place/bin'
check 'the replica finds its libraries on nodes' inside "$image" tester \
    '"/tmp/a place/bin/ordeal" run --provider local --window 15s reservation_contention-crash-restart'

# ---- as the container image ----

cp -a "$builder/opt/ordeal" "$image/opt"
check 'the image runs a hunt with power cuts' inside "$image" root \
    "export $(sed -n 's/^ENV //p' "$ORDEAL_SRCDIR/packaging/Containerfile")
    ordeal system new kv && ordeal hunt ./kv --nemesis power-cut --time 2m"
note "$(tail -n 1 "$work/said")"
check 'the cuts are confirmed' grep -rE 'power-cut [0-9]+ \(confirmed\)' "$image/root/runs"

# Unpacked, because the package's scripts would load profiles.  -Q loads nothing.
check 'AppArmor accepts the profile' inside "$image" root '
    apt-get update && apt-get download apparmor && dpkg-deb -x apparmor_*.deb apparmor
    "$(find apparmor -name apparmor_parser -type f -perm -100)" -Q -K \
        --config-file /dev/null --base "$PWD/apparmor/etc/apparmor.d" \
        --kernel-features "$PWD/apparmor/etc/apparmor.d/abi/4.0" \
        /opt/ordeal/share/ordeal/apparmor/ordeal'

# ---- virtual machines, later ----

check './bootstrap image adds them to the same build' \
    inside "$builder" root '/src/bootstrap image'
check 'doctor misses nothing' inside "$builder" root '/src/build/ordeal doctor --quick'
done_testing
