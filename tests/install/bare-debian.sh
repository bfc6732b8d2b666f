#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# On a bare Debian the packages are built, lintian finds nothing, and an ordinary
# user runs a cluster with what apt installed.  It downloads some 350 MB for each
# release, so it is part of check-nightly.
#
#   bare-debian.sh RELEASE...
#
# Functions are called by 'check'; '$' in quotes is for the tree's shell.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

need root debootstrap micromamba git unshare
# shellcheck source=tests/lib/bare-root.sh
. "$ORDEAL_SRCDIR/tests/lib/bare-root.sh"

# bare RELEASE: it, and a copy in which the packages are built.
bare() {
    rm -rf "$work/build"
    bare_root "$1" "$work/bare" &&
        cp -a "$work/bare" "$work/build" && add_gcc "$work/build" &&
        git clone -q --no-hardlinks "$ORDEAL_SRCDIR" "$work/build/root/ordeal"
}
build() {
    enter "$work/build" root sh -ec '
        apt-get update
        apt-get install -y --no-install-recommends build-essential lintian
        cd ordeal
        apt-get build-dep -y --no-install-recommends ./
        dpkg-buildpackage -b -us -uc'
}
lint() {
    enter "$work/build" root sh -c \
        'lintian --allow-root --fail-on warning ordeal_*.changes'
}
install_packages() {
    before=$(packages_of "$work/bare")
    cp "$work"/build/root/ordeal_*.deb "$work"/build/root/ordeal-vm_*.deb \
        "$work/bare/root" &&
        enter "$work/bare" root sh -ec '
            useradd -m tester
            apt-get update
            apt install -y --no-install-recommends ./ordeal_*.deb'
}
# As for someone whose ordeal once depended on them.
machines_stay() {
    enter "$work/bare" root sh -ec '
        dpkg --remove ordeal-vm
        ! apt-get -s autoremove | grep ^Remv'
}

for release; do
    check "$release: a bare tree" bare "$release"
    check "$release: the packages are built" build
    check "$release: lintian finds nothing" lint
    check "$release: apt installs ordeal" install_packages
    added=$(($(packages_of "$work/bare") - before))
    check "$release: with at most 80 packages ($added)" [ "$added" -le 80 ]
    check "$release: it does its job on local nodes" main_job "$work/bare" tester /usr/bin
    check_status "$release: there is no image yet" 3 \
        enter "$work/bare" tester ordeal image build
    check "$release: it names the package" grep ordeal-vm "$work/err"
    check "$release: apt installs ordeal-vm" enter "$work/bare" root \
        sh -c 'apt install -y --no-install-recommends ./ordeal-vm_*.deb'
    check "$release: without it, apt keeps its dependencies" machines_stay
    check "$release: a user makes the image" \
        enter "$work/bare" tester ordeal image build
    check "$release: and runs a cluster on virtual machines" \
        enter "$work/bare" tester ordeal run demo
done
done_testing
