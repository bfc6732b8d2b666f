#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Installs Debian packages into a directory the way Debian does it, maintainer
# scripts included, and needs no root.  build-image.sh runs it in user, mount,
# pid and network namespaces, and there under fakeroot:
#
#   debian-root.sh TREE ARCHIVES ESSENTIAL.tar NAME=VERSION...
#
# TREE is empty.  ARCHIVES holds the packages under apt's file names.  The tar
# holds the essential packages, installed; where it is missing, it is made of
# those that the file ESSENTIAL.tar.list names.  Standard output lists what TREE
# holds, with owners and modes as fakeroot remembers them:
#
#   TYPE MODE UID GID PATH
#
# Happy path: apt hands the packages to dpkg, which works inside TREE
# (mmdebstrap's way).  What nobody reads in a guest, and what differs from one
# build to the next, is removed.
#
# Failure modes: a package whose scripts fail: apt's and dpkg's words are on
# standard error, and the exit status is not zero.
set -Eeuo pipefail
export LC_ALL=C
umask 022

die() {
    printf 'image: %s\n' "$*" >&2
    exit 1
}

# Where fakeroot has its library; the programs inside TREE look there, too.
libfakeroot_find() {
    local library=${LD_PRELOAD##*[ :]} dir
    for dir in ${LD_LIBRARY_PATH//:/ }; do
        [ ! -e "$dir/${library##*/}" ] || {
            echo "$dir/${library##*/}"
            return
        }
    done
    die "this must run under fakeroot"
}

# What maintainer scripts expect to be there; gone with the namespace.
mount_all() {
    local device
    mkdir -p "$tree"/{dev,proc,tmp,var/cache/apt/archives}
    mount -t proc proc "$tree/proc" 2>/dev/null ||
        mount --rbind /proc "$tree/proc"
    mount -t tmpfs tmpfs "$tree/tmp"
    # Not writable for all: the kernel then refuses 'echo >/dev/null'.
    mount -t tmpfs -o mode=755 tmpfs "$tree/dev"
    mkdir "$tree"/dev/{pts,shm}
    ln -s /proc/self/fd "$tree/dev/fd"
    for device in null zero full random urandom; do
        : >"$tree/dev/$device"
        mount --bind "/dev/$device" "$tree/dev/$device"
    done
    mount --bind "$archives" "$tree/var/cache/apt/archives"
}

dpkg_prepare() {
    local dir
    mkdir -p "$tree"/var/lib/dpkg/{info,updates} "$tree"/etc/dpkg/dpkg.cfg.d \
        "$tree"/usr/sbin
    [ -e "$tree/var/lib/dpkg/status" ] || : >"$tree/var/lib/dpkg/status"
    echo force-unsafe-io >"$tree/etc/dpkg/dpkg.cfg.d/ordeal"
    for dir in doc info lintian locale man; do
        echo "path-exclude=/usr/share/$dir/*"
    done >>"$tree/etc/dpkg/dpkg.cfg.d/ordeal"
    # Some scripts link manual pages and fail where there is no directory.
    mkdir -p "$tree"/usr/share/man/man{1..8}
    # No package starts its daemon.
    printf '#!/bin/sh\nexit 101\n' >"$tree/usr/sbin/policy-rc.d"
    chmod 755 "$tree/usr/sbin/policy-rc.d"
}

# Unpacked first, so that dpkg can run in there, and then installed with it.
essential_install() {
    local file files=()
    mkdir -p "$tree"/usr/{bin,sbin,lib,lib64}
    ln -s usr/bin usr/sbin usr/lib usr/lib64 "$tree"
    while read -r file; do
        dpkg-deb --fsys-tarfile "$archives/$file" |
            tar -x -C "$tree" --keep-directory-symlink --exclude='./usr/share/*'
        files+=("/var/cache/apt/archives/$file")
    done <"$essential.list"
    dpkg_prepare
    mkdir -p "$tree${libfakeroot%/*}"
    cp "$libfakeroot" "$tree$libfakeroot"
    mount_all
    chroot "$tree" dpkg --force-depends --install "${files[@]}"
    tar -c -C "$tree" --one-file-system . >"$essential.part"
    mv "$essential.part" "$essential"
}

packages_install() {
    apt-get -qq -y --no-download --no-install-recommends \
        -o Dir::State::status="$tree/var/lib/dpkg/status" \
        -o Dir::State::extended_states="$tree/var/lib/apt-marks" \
        -o Dir::Cache::archives="$tree/var/cache/apt/archives" \
        -o DPkg::Chroot-Directory="$tree" -o DPkg::Use-Pty=false \
        -o Debug::NoLocking=true -o APT::Sandbox::User=root install "$@"
}

# What systemd-tmpfiles would make at each boot, once; the guest's init knows
# what /run must have by the image's /run.
tmpfiles_make() {
    chroot "$tree" /bin/sh -c '
        cat /usr/lib/tmpfiles.d/*.conf 2>/dev/null |
            while read -r type path mode user group rest; do
                case $type$path in
                [dD]/run/* | [dD]/var/*) ;;
                *) continue ;;
                esac
                [ "$mode" != - ] || mode=755
                [ "$user" != - ] || user=root
                [ "$group" != - ] || group=root
                install -d -m "$mode" -o "$user" -g "$group" "$path"
            done'
}

clean() {
    umount "$tree/var/cache/apt/archives"
    rm -rf "$tree${libfakeroot%/*}" "$tree/usr/sbin/policy-rc.d" \
        "$tree/etc/dpkg/dpkg.cfg.d/ordeal" "$tree"/var/lib/apt-marks \
        "$tree"/var/lib/dpkg/{*-old,info/*.md5sums,lock*,triggers/Lock} \
        "$tree"/etc/{passwd,group,shadow,gshadow}- "$tree"/etc/.pwd.lock \
        "$tree"/var/cache/{apt,debconf,ldconfig} "$tree"/usr/share/man
    find "$tree"/{run,var/log} -type f -delete
    : >"$tree/etc/machine-id"
}

# fakeroot does not notice whose files a script makes after it became another
# user (a database's, mostly): in a directory of a user they are that user's.
owners() {
    find "$tree" -xdev -mindepth 1 -printf '%y %m %U %G %P\n' | awk '
        {
            path = dir = substr($0, length($1 $2 $3 $4) + 5)
            if (!sub("/[^/]*$", "", dir))
                dir = ""
            owner = $3 " " $4
            if (owner == "0 0" && dir in owned)
                owner = owned[dir]
            if ($1 == "d" && owner !~ /^0 /)
                owned[path] = owner
            print $1, $2, owner, path
        }'
}

[ $# -gt 3 ] || die 'expected a tree, archives, a tar and packages'
tree=$1 archives=$2 essential=$3
shift 3
export DEBIAN_FRONTEND=noninteractive DEBCONF_NONINTERACTIVE_SEEN=true
# The day that /etc/shadow notes for each account, whenever the image is built.
: "${SOURCE_DATE_EPOCH:?}"
# User namespaces know one user: fakeroot keeps the owners.
export FAKEROOTDONTTRYCHOWN=1
libfakeroot=$(libfakeroot_find)
{
    if [ -e "$essential" ]; then
        tar -x -C "$tree" -f "$essential"
        touch "$essential"
        mount_all
    else
        essential_install
    fi
    packages_install "$@"
    tmpfiles_make
    clean
} >&2
owners
