# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154 # $work is tap.sh's
# Minimal Debian systems in directories, for tests that run as root.

# bare_root RELEASE TREE.  It is copied from $ORDEAL_BARE_ROOTS/RELEASE if that
# exists, to save the download.
bare_root() {
    rm -rf "$2"
    if [ -d "${ORDEAL_BARE_ROOTS:-/nonexistent}/$1" ]; then
        cp -a "$ORDEAL_BARE_ROOTS/$1" "$2"
    else
        debootstrap --variant=minbase "$1" "$2"
    fi
}

# add_gcc TREE: GCC 16, which Debian 12 and 13 lack.
add_gcc() {
    CONDA_PKGS_DIRS=$work/packages "$ORDEAL_SRCDIR/packaging/install-gcc" "$1/usr/local"
}

# use_uutils TREE: its package rust-coreutils replaces GNU's programs, as on Ubuntu.
use_uutils() {
    for program in "$1"/usr/lib/cargo/bin/coreutils/*; do
        [ ! -e "$1/usr/bin/${program##*/}" ] || ln -sf "${program#"$1"}" "$1/usr/bin" || return
    done
    enter "$1" root sync --version | head -n 1 | grep -v GNU
}

# packages_of TREE: how many are installed.
packages_of() {
    grep -c '^Status: install ok installed' "$1/var/lib/dpkg/status"
}

# enter TREE USER COMMAND...: as if that tree had been booted.  Not by chroot,
# in which Linux makes no user namespaces.  Mounts end with the command.
cat >"$work/enter" <<'END'
set -e
tree=$1 user=$2
shift 2
mount --make-rprivate /
mount --bind "$tree" "$tree"
cd "$tree"
cp /etc/resolv.conf etc/
mount -t proc proc proc
mount --rbind /sys sys
mount -t tmpfs -o mode=755 dev dev
while read -r name major minor; do
    mknod -m 666 "dev/$name" c "$major" "$minor"
done <<DEVICES
null 1 3
zero 1 5
full 1 7
random 1 8
urandom 1 9
tty 5 0
fuse 10 229
DEVICES
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
mkdir -p dev/shm dev/pts old
mount -t tmpfs -o mode=1777 shm dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . old
cd /
umount -l /old
home=$(getent passwd "$user" | cut -d: -f6)
cd "$home"
exec env -i HOME="$home" TERM=dumb DEBIAN_FRONTEND=noninteractive \
    ${CFLAGS+"CFLAGS=$CFLAGS"} \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    setpriv --reuid "$user" --regid "$user" --init-groups "$@"
END
enter() {
    unshare -m -p -f --kill-child sh "$work/enter" "$@"
}

# main_job TREE USER BINDIR: runs main-job.sh there.
main_job() {
    enter "$1" "$2" sh -c "$(cat "$ORDEAL_SRCDIR/tests/lib/main-job.sh")" sh "$3"
}
