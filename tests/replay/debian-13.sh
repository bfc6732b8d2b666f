#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exact replay starts with a guest of Debian 13, whose kernel has fuse built in. It downloads
# some 100 MB.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/replay/lib.sh
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"

# The host's apt, with the lists of Debian 13 from its own mirror.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
mkdir -p apt/lists/partial apt/none
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >apt/sources.list
cat >apt/apt.conf <<END
Dir::Etc::sourcelist "$work/apt/sources.list";
Dir::Etc::sourceparts "$work/apt/none";
Dir::State::lists "$work/apt/lists";
Dir::Cache "$work/apt";
APT::Sandbox::User "root";
Acquire::Languages "none";
END
export APT_CONFIG="$work/apt/apt.conf" ORDEAL_CACHE_DIR="$work/trixie"
unset ORDEAL_IMAGE

check 'apt has the lists of Debian 13' apt-get -qq --error-on=any update
check 'the probe passes' says 0 'ok +determinism' "$ordeal" doctor --provider deterministic
check "on that release's kernel" grep -rq deb13 --include=manifest.json trixie/images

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
