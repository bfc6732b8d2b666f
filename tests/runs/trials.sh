#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Three trials on the same virtual machines (tests/runs/test-trials.c).
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm

"$ORDEAL_BUILDDIR/test-trials" libvirt 3 12
