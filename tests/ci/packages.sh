#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What ./bootstrap asks a fake apt-get or dnf to install, that no service may start,
# and what it does without virtual machines.
# It runs in a sandbox with its own /usr/sbin and /run, and builds nothing.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need bwrap namespaces dpkg
cd "$work" || exit 99
mkdir bin sbin run tree tree/tests
cp "$ORDEAL_SRCDIR/bootstrap" "$ORDEAL_SRCDIR/build-packages" tree
(cd "$ORDEAL_SRCDIR/tests" && cp -R run runner table "$work/tree/tests")
cat >bin/apt-get <<'END'
#!/bin/sh
[ "$1" = install ] || exit 0
printf '%s\n' "$@" >asked
/usr/sbin/policy-rc.d ssh start
echo $? >policy
env -u ORDEAL_BOOTSTRAP /usr/sbin/policy-rc.d ssh start
echo $? >others-policy
cat /run/systemd/system-preset/*.preset >preset
exit "${APT_STATUS:-0}"
END
printf '#!/bin/sh\nexit 1\n' >bin/autoreconf
printf '#!/bin/sh\n' | tee bin/dpkg-query >bin/useradd
chmod +x bin/*

bootstrap() {
    rm -f asked policy others-policy preset
    PATH=$work/bin:$PATH ORDEAL_IMAGE=unused bwrap --unshare-user --uid 0 --unshare-net \
        --ro-bind / / --dev /dev --bind "$work" "$work" --bind "$work/sbin" /usr/sbin \
        --bind "$work/run" /run --chdir "$work" tree/bootstrap "$@"
}
# asks PART PACKAGES: of eight packages, that part installs these.
asks() {
    # shellcheck disable=SC2086 # a part and its operands
    bootstrap $1
    [ "$(grep -xE 'gcc|patchelf|nbdkit|iproute2|etcd-server|openssh-server|gdb|patroni' asked | xargs)" = "$2" ]
}
no_files() { ! find sbin run -type f | grep .; }

# refuses PROGRAM OUTPUT STATUS PART STEP: with that fake, it installs nothing, and names the step.
refuses() {
    printf '#!/bin/sh\necho %s\nexit %s\n' "$2" "$3" >"bin/$1" && chmod +x "bin/$1"
    bootstrap "$4" 2>said
    rm "bin/$1"
    grep -F "$5" said && [ ! -e asked ]
}
unset CC
check 'an older GCC is refused at once' refuses gcc '15 __clang_major__' 0 build packaging/install-gcc
check 'so is an older Clang' refuses gcc '4 21' 0 build packaging/install-gcc
check 'and an older Node.js, for the linters' refuses node '' 1 fast nodejs=26

check 'build installs what local nodes need' asks build gcc
check 'and nothing of virtual machines' sh -c '! grep -E "virt|qemu|nbd" asked'
check 'tarball adds its tool' asks tarball 'gcc patchelf'
check 'deps installs no package of the tests' asks deps 'gcc patchelf nbdkit'
check 'neither does image' asks image 'gcc patchelf nbdkit'
check 'check installs no server' asks check 'gcc patchelf nbdkit iproute2'
check 'the tier ci adds its own' asks 'check ci' 'gcc patchelf nbdkit iproute2 etcd-server openssh-server'
for name in found nightly; do
    check "$name adds the servers of its shards" asks "check $name" \
        'gcc patchelf nbdkit iproute2 etcd-server openssh-server gdb patroni'
done
check_status 'an unknown shard is refused' 64 bootstrap check no-such-shard
check 'check-full installs what all shards share' asks check-full \
    'gcc patchelf nbdkit iproute2 etcd-server openssh-server gdb'
check 'services may not start meanwhile' grep -x 101 policy
check 'or be enabled' grep -xF 'disable *' preset
check 'but those of another run of apt may start' grep -x 0 others-policy
check 'nothing of that is left' no_files
export APT_STATUS=100
check_status 'a failure of apt-get is one of bootstrap' 1 bootstrap deps
check 'and leaves nothing either' no_files
unset APT_STATUS
printf '#!/bin/sh\nexit 104\n' >sbin/policy-rc.d
chmod +x sbin/policy-rc.d
check_status "a host has its own policy" 0 bootstrap deps
check 'which is used and kept' sh -c 'grep -x 104 policy && grep "exit 104" sbin/policy-rc.d'

# A host with dnf, whose repositories may lack a package.  Ordeal and its tests only print.
mkdir tree/packaging tree/build tree/tests/lib
cp "$ORDEAL_SRCDIR/packaging/dnf-packages" tree/packaging
cat >bin/dnf <<'END'
#!/bin/sh
cat /run/systemd/system-preset/*.preset >preset
! printf '%s\n' "$@" | tee asked | grep -x "${LACKS:-nothing}"
END
cat >tree/build/ordeal <<'END'
#!/bin/sh
echo "${0##*/} $*"
! echo "$*" | grep -qx "${FAILS:-nothing}" || exit "${STATUS:-3}"
END
printf '#!/bin/sh\nexit 1\n' >bin/dpkg-query
printf '#!/bin/sh\necho gcc\n' >bin/rpm
echo all: >tree/build/Makefile
touch tree/configure.ac tree/configure tree/build/config.status
chmod +x bin/* tree/configure tree/build/ordeal
cp tree/build/ordeal tree/tests/run
cp tree/build/ordeal tree/tests/lib/probe

# with NAME=VALUE PART
with() (
    export "${1?}"
    bootstrap "$2"
)
ran_locally() { grep -e '--provider local' out && tail -n 4 out | grep "because $1"; }

check_status 'with dnf, the demo runs' 0 bootstrap demo
check 'on virtual machines' sh -c 'grep "ordeal run" out && ! grep local out'
check 'it ends with the report, and a bug to plant' \
    sh -c 'tail -n 3 out | grep report.html && tail -n 1 out | grep "run demo --bug"'
check 'with the missing packages of Fedora' \
    [ "$(grep -xE 'gcc|glibc-static|libvirt-dev.*|iproute' asked | xargs)" = 'glibc-static libvirt-devel' ]
check 'whose services are not enabled' grep -xF 'disable *' preset
check_status 'without a package of QEMU, the demo runs' 0 with 'LACKS=qemu.*' demo
check 'on local nodes, and says why' ran_locally 'dnf could not install'
check_status 'check runs the rest' 0 with 'LACKS=qemu.*' check
check 'and says why' sh -c 'grep "^run --build" out && tail -n 1 out | grep "no virtual machines"'
check_status 'but image fails' 1 with 'LACKS=qemu.*' image
check_status 'so does the demo without a package of local nodes' 1 with LACKS=busybox demo
check_status 'without an image, the demo runs' 0 with 'FAILS=image build' demo
check 'on local nodes, and says why' ran_locally 'the guest image'
check_status 'after infra on machines, the demo runs' 0 with 'FAILS=run .*/runs' demo
check 'on local nodes, and says why' ran_locally 'the run on them'
export STATUS=1
check_status 'but a violation on machines stands' 1 with 'FAILS=run .*/runs' demo
check_status 'without namespaces, check stops' 1 with FAILS=local-nodes check
check "with doctor's fix" grep '^ordeal doctor' out

mkdir mamba links
cat >mamba/micromamba <<'END'
#!/bin/sh
mkdir -p "$5/bin" "$5/lib/gcc/a/16" && : >"$5/lib/gcc/a/16/specs"
ln -s /bin/echo "$5/bin/$(uname -m)-conda-linux-gnu-gcc"
END
chmod +x mamba/micromamba
PATH=$work/mamba:$PATH "$ORDEAL_SRCDIR/packaging/install-gcc" "$work/compiler"
ln -s "$work/compiler/bin/cc" links/gcc
check "the compiler of install-gcc works through a link" links/gcc
done_testing
