#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Guests of arm64, which a host of another architecture emulates: the programs
# are built, and so is the image, which keeps its promises; the provider boots it
# and cuts its power.
#
# Functions are called by 'check'.
# shellcheck disable=SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

export ORDEAL_GUEST_ARCH=arm64
need qemu-system-aarch64
if [ "$(uname -m)" != aarch64 ]; then
    need clang-22 aarch64-linux-gnu-gcc qemu-aarch64
    check 'the guest programs are built' \
        env MAKEFLAGS= make -s -C "$ORDEAL_BUILDDIR" guests-arm64
fi
check 'the image is built' "$ordeal" image build

# passes COMMAND...: a test of its own; what fails there is shown here.
passes() {
    "$@" >"$work/points" 2>&1 && ! grep '# SKIP' "$work/points" && return 0
    grep -A 5 '^not ok' "$work/points" || tail -n 5 "$work/points"
    return 1
}
check 'a guest keeps the promises of vm-images/README.md' \
    passes sh "$ORDEAL_SRCDIR/tests/machines/image-boot.sh"
check 'the provider starts one, and cuts its power' \
    passes "$ORDEAL_BUILDDIR/test-provider-vm" --one
done_testing
