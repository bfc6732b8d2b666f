#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exact replay starts on the kernel of Debian 13, which has fuse built in. The guest's other
# packages are those of this host, whose programs run there. It downloads some 100 MB.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/replay/lib.sh
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
mkdir -p apt/lists/partial
cat /etc/apt/sources.list >apt/sources.list 2>/dev/null
grep -qx VERSION_CODENAME=trixie /etc/os-release ||
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >>apt/sources.list
printf 'Package: %s\nPin: release n=trixie\nPin-Priority: %s\n\n' 'linux-image-*' 990 '*' 1 >apt/preferences
cat >apt/apt.conf <<END
Dir::Etc::sourcelist "$work/apt/sources.list";
Dir::Etc::preferences "$work/apt/preferences";
Dir::State::lists "$work/apt/lists";
Dir::Cache "$work/apt";
APT::Sandbox::User "root";
Acquire::Languages "none";
END
export APT_CONFIG="$work/apt/apt.conf" ORDEAL_CACHE_DIR="$work/trixie"
unset ORDEAL_IMAGE

check 'apt has the lists of Debian 13' apt-get -qq update
check 'the probe passes' says 0 'ok +determinism' "$ordeal" doctor --provider deterministic
check "on that release's kernel" grep -r 'linux-image.*deb13' --include=manifest.json trixie/images

# QEMU is sound, and its guest has no init.
mkdir panics
cat >panics/qemu-system-x86_64 <<END
#!/bin/bash
exec $(command -v qemu-system-x86_64) "\${@/console=ttyS0/console=ttyS0 rdinit=/absent}"
END
chmod 755 panics/qemu-system-x86_64
check 'doctor reports a guest that panics' says 3 'FAIL +boot .*panicked' \
    env PATH="$work/panics:$PATH" "$ordeal" doctor --provider deterministic
check_status 'and does not blame QEMU' 1 grep 'use the QEMU' said
done_testing
