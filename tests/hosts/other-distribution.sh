#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# An ordinary user runs the README's first two commands on an imitation of Ubuntu: a
# Debian 13 with that identity, uutils, a static busybox, old keys of Debian, and only
# an archive of its own, which has no kernel.  It downloads some 400 MB.
#
#   other-distribution.sh [TEST...]     these instead of the tier check
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need root debootstrap micromamba git unshare
# shellcheck source=tests/lib/bare-root.sh
. "$ORDEAL_SRCDIR/tests/lib/bare-root.sh"
root=$work/root

imitate() {
    packages=$(sed -E "/^# section: ci/,\$d; s/ \[(not-debian|$(dpkg --print-architecture))\]//
        /[#[]|^busybox/d" "$ORDEAL_SRCDIR/build-packages")
    bare_root trixie "$root" && enter "$root" root sh -ec '
        apt-get update
        apt-get install -y --no-install-recommends apt-utils busybox-static rust-coreutils sudo
        apt-get install -y --no-install-recommends --download-only $1
        mv /var/cache/apt/archives /srv/archive && cd /srv/archive
        for file in *%*; do [ ! -e "$file" ] || mv "$file" "$(echo "$file" | tr -d %)"; done
        apt-ftparchive packages . >Packages
        rm -rf /var/lib/apt/lists/* /etc/apt/sources.list.d/* /etc/apt/trusted.gpg.d/*
        echo "deb [trusted=yes] file:/srv/archive ./" >/etc/apt/sources.list
        printf "ID=ubuntu\nID_LIKE=debian\nPRETTY_NAME=Ubuntu\n" >/etc/os-release
        echo "127.0.0.1 localhost $(hostname)" >/etc/hosts
        useradd -m -d /srv/tester tester
        echo "tester ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/tester' sh "$packages" &&
        use_uutils "$root" && add_gcc "$root" &&
        git clone -q --depth 1 "file://$ORDEAL_SRCDIR" "$root/srv/tester/ordeal" &&
        enter "$root" root chown -R tester: /srv/tester
}

# trust_only NAME: Debian's keyring has only these keys.
trust_only() {
    enter "$root" root sh -c 'cd /usr/share/keyrings &&
        cat "debian-archive-$1.gpg" >debian-archive-keyring.gpg' sh "$1"
}
as_user() { enter "$root" tester sh -c 'cd ordeal && exec "$@"' sh "$@"; }
used_machines() { ! grep 'no virtual machines' "$work/out"; }

check 'the imitation is made' imitate
trust_only bookworm-automatic
check_status './bootstrap demo passes' 0 as_user ./bootstrap demo
check 'on virtual machines' used_machines
note "$(grep '^passed' "$work/out")"
check_status './bootstrap check passes' 0 as_user ./bootstrap check "$@"
check 'with virtual machines' used_machines
note "$(tail -n 1 "$work/out")"
check 'an image with packages is built' as_user build/ordeal image build --packages netbase

trust_only bookworm-stable
check_status 'without a valid signature, the demo passes' 0 \
    as_user env ORDEAL_CACHE_DIR=/tmp/cache ./bootstrap demo
check 'on local nodes' grep 'it used no virtual machines' "$work/out"
check 'because the archive is refused' grep 'is not signed' "$work/err"
done_testing
