#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The API server or the driver dies while machines run.  With arguments only in
# these phases, or only the 'server'.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

need env:ORDEAL_NIGHTLY
start_kubevirt
unset ORDEAL_PROVIDER
"$ORDEAL_SRCDIR/tests/kubevirt/survive" "$work/cluster" "$@"
