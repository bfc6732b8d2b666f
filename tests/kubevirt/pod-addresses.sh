#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The cases of test-kubevirt-forwards that reach the fake's pods at their addresses.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need namespaces sshd openssl
"$ORDEAL_SRCDIR/tests/kubevirt/own-network" sh -c \
    'ip route add local 10.244.0.0/16 dev lo && "$ORDEAL_BUILDDIR/test-kubevirt-forwards"'
