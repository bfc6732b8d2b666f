#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A host that is not Debian learns what works there before any download.  So
# does one with AppArmor's restrictions, and one without libvirt.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need bwrap namespaces

printf 'ID=ubuntu\nID_LIKE=debian\nPRETTY_NAME="Ubuntu 24.04"\n' >"$work/os-release"
mkdir "$work/bin" "$work/image"
printf '#!/bin/sh\nexit 100\n' >"$work/bin/apt-cache"
printf '#!/bin/sh\n: >"%s/downloaded"\nexit 1\n' "$work" >"$work/bin/apt-get"
chmod +x "$work"/bin/*
export ORDEAL_CACHE_DIR="$work/cache"

# on_ubuntu TEXT COMMAND...: it fails, and says so.
on_ubuntu() {
    text=$1
    shift
    ! PATH=$work/bin:$PATH bwrap --unshare-net --ro-bind / / --dev /dev --bind "$work" "$work" \
        --ro-bind "$work/os-release" "$(realpath /etc/os-release)" "$@" >"$work/said" 2>&1 &&
        cat "$work/said" && grep -q -e "$text" "$work/said"
}
advice='needs Debian.*Ubuntu 24.04.*--provider local.*ordeal-check.*ORDEAL_IMAGE'
check 'image build says what works' on_ubuntu "$advice" "$ordeal" image build
check 'so does bootstrap' on_ubuntu "$advice" "$ORDEAL_SRCDIR/bootstrap" demo
check 'nothing was downloaded' test ! -e "$work/downloaded"

export ORDEAL_IMAGE="$work/image"
check 'a directory that is no image is refused' on_ubuntu 'not a guest image' \
    "$ordeal" image path
echo '{"kernel": "6.1.0", "wanted": "etcd,redis-server"}' >"$work/image/manifest.json"
check 'an image from elsewhere is used' \
    [ "$("$ordeal" image path --packages redis-server)" = "$(realpath "$work/image")" ]
check 'unless it lacks a package' on_ubuntu "lacks the package 'redis'" \
    "$ordeal" image build --packages redis
unset ORDEAL_IMAGE

# restricted TEXT OPTION...: bubblewrap fails, on a host with these files.
mkdir "$work/denied"
printf '#!/bin/sh\necho "bwrap: Permission denied" >&2\nexit 1\n' >"$work/denied/bwrap"
chmod +x "$work/denied/bwrap"
echo 1 >"$work/one"
restricted() {
    text=$1
    shift
    bwrap --unshare-net --ro-bind / / --dev /dev --bind "$work" "$work" --tmpfs /etc \
        --tmpfs /proc/sys/kernel "$@" env PATH="$work/denied:$PATH" \
        "$ordeal" doctor --provider local --format json | grep -e "$text"
}
sysctl=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
check "doctor recognises Ubuntu's restriction" restricted \
    'AppArmor profile.*apparmor_restrict_unprivileged_userns=0' --ro-bind "$work/one" $sysctl
check 'and its profile for bubblewrap, which the sysctl does not lift' restricted \
    'AppArmor profile.*bwrap-userns-restrict' --ro-bind "$work/one" $sysctl \
    --ro-bind "$work/one" /etc/apparmor.d/bwrap-userns-restrict
check 'it blames neither where there is none' restricted 'fix: allow this user'

light=$ORDEAL_BUILDDIR/ordeal-light
scenario=reservation_contention-crash-restart
unset ORDEAL_PROVIDER
check 'the light build links no libvirt' sh -c '! ldd "$1" | grep libvirt' sh "$light"
check_status 'its doctor fails for virtual machines' 3 "$light" doctor --provider libvirt
check 'and has the fix' grep 'fix: ./bootstrap image' "$work/out"
check_status 'by default it checks local nodes' 0 "$light" doctor --quick
check_status 'a run on machines fails' 3 "$light" run $scenario
check 'which offers local nodes' sh -c 'tr -s "\n " " " <"$1" |
    grep "no libvirt.*--provider local"' sh "$work/err"
check 'it plans as the full build does' \
    [ "$("$light" plan $scenario --seed 1)" = "$("$ordeal" plan $scenario --seed 1)" ]
done_testing
