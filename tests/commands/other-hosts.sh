#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A host that lacks something learns what to do: without Debian's archive, with
# AppArmor's restrictions, without KVM, a static libc or libvirt.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need bwrap namespaces

printf 'ID=ubuntu\nID_LIKE=debian\nPRETTY_NAME="Ubuntu 24.04"\n' >"$work/os-release"
mkdir "$work/bin" "$work/image"
printf '#!/bin/sh\nexit 100\n' >"$work/bin/apt-cache"
printf '#!/bin/sh\necho "E: it is not signed"\nexit 100\n' >"$work/bin/apt-get"
printf '#!/bin/sh\necho "file:/mirror ${KEYS-}" >&8\n' >"$work/bin/debootstrap"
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
check "no image is built without Debian's keys" on_ubuntu 'install.*debian-archive-keyring' \
    "$ordeal" image build
check 'or from an archive that apt refuses' on_ubuntu 'it is not signed' \
    env KEYS=/dev/null "$ordeal" image build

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

without_kvm() {
    bwrap --unshare-net --ro-bind / / --dev /dev --bind "$work" "$work" "$ordeal" "$@"
}
check_status 'a run that requires KVM does not emulate' 3 \
    without_kvm run reservation_contention-crash-restart --provider libvirt --require-kvm
check 'and names the device' grep 'KVM is required, but /dev/kvm' "$work/err"

mkdir "$work/configured"
printf '#!/bin/sh\ncase " $* " in *" -static "*) exit 1 ;; esac\nexec cc "$@"\n' >"$work/cc"
check_status 'configure fails without a static libc' 1 \
    env -C "$work/configured" "$ORDEAL_SRCDIR/configure" CC="sh $work/cc"
check 'and names its package' grep glibc-static "$work/err"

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
