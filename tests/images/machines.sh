#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Three etcd services of a compose file in virtual machines, with a power cut.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_vm
need etcd
etcd_power_cut "${ORDEAL_PROVIDER:-libvirt}" 'power-cut, policy: drop'
done_testing
