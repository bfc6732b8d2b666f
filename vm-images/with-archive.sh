#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs build-image.sh, with its arguments, against Debian's archive.
#
# Happy path: on Debian, or with $APT_CONFIG, apt's sources are used as they are.
# On other hosts apt gets a directory in the cache, with the mirror and the keyring
# of debootstrap.  apt verifies the signatures, and nothing needs root.
#
# Failure modes: as for build-image.sh.  Without the archive, an image that is in
# the cache stays.
set -euo pipefail
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

# The newest release, since programs that were built on this host run in guests.
release=trixie
recipe=$(dirname "$0")/build-image.sh
arguments=("$@")
state=${ORDEAL_CACHE_DIR:-${XDG_CACHE_HOME:-${HOME:?}/.cache}/ordeal}/apt/$release

give_up() {
    printf 'image: %s\n' "$*" >&2
    "$recipe" "${arguments[@]:0:6}" path "${arguments[@]:7}" >/dev/null 2>&1 || exit 1
    echo 'image: the image in the cache stays' >&2
    exit 0
}

# Some derivatives have Debian's kernel.
has_debian_sources() {
    grep -qsx ID=debian /etc/os-release ||
        [ -n "$(apt-cache show "linux-image-cloud-$(dpkg --print-architecture)")" ]
} 2>/dev/null

# Prints "MIRROR KEYRING".  debootstrap runs this script in place of its suite's.
debootstrap_defaults() {
    cat >"$state/defaults" <<'END'
. "$DEBOOTSTRAP_DIR/scripts/sid"
echo "$DEF_MIRROR $KEYRING" >&8
exit 0
END
    rm -rf "$state/empty"
    debootstrap --print-debs "$release" "$state/empty" '' "$state/defaults" \
        8>&1 >"$state/log" 2>&1
}

configure_apt() {
    local mirror keyring
    read -r mirror keyring <<<"$(debootstrap_defaults)"
    [ -n "$mirror" ] || give_up "debootstrap names no mirror: $(tail -n 1 "$state/log")"
    [ -r "$keyring" ] || give_up "Debian's keys are missing: install the package" \
        "debian-archive-keyring (on Fedora: debian-keyring)"
    echo "deb [signed-by=$keyring] $mirror $release main" >"$state/etc/apt/sources.list"
    : >"$state/var/lib/dpkg/status"
    {
        printf 'Dir "%s/";\nDir::State::status "%s/var/lib/dpkg/status";\n' "$state" "$state"
        echo 'APT::Sandbox::User "root"; Acquire::Languages "none";'
        echo "APT::Architectures { \"$(dpkg --print-architecture)\"; };"
        apt-config dump | grep -iE '^Acquire::https?::' || true # the host's proxies
    } >"$state/apt.conf"
}

update_lists() {
    echo "image: fetching the package lists of Debian $release" >&2
    configure_apt
    APT_CONFIG=$state/apt.conf apt-get -qq --error-on=any update >"$state/log" 2>&1 ||
        give_up "Debian's archive cannot be used: $(sed -n '/^E: /{s///p;q}' "$state/log")"
    : >"$state/updated"
}

if [ -z "${APT_CONFIG-}" ] && ! has_debian_sources; then
    for tool in apt-get dpkg debootstrap; do
        command -v $tool >/dev/null || give_up "'$tool' is missing: run './bootstrap image'," \
            "or set ORDEAL_IMAGE to an image of another host (docs/INSTALL.md)." \
            "--provider local needs no image"
    done
    mkdir -p "$state"/{etc/apt/{apt.conf,preferences}.d,var/{lib/dpkg,log/apt}} \
        "$state"/var/{lib/apt/lists,cache/apt/archives}/partial
    chmod 700 "$state" # a proxy's URL may have a password
    state=$(realpath "$state")
    {
        flock 9
        [ -n "$(find "$state/updated" -mtime -1 2>/dev/null)" ] || update_lists
    } 9>"$state/lock"
    export APT_CONFIG=$state/apt.conf
fi
exec "$recipe" "$@"
