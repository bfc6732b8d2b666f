#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Containers find each other by name after a move: etcd from a compose file.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
need etcd

etcd_project "$work/etcd"
check 'the compose file is imported' "$ordeal" system import "$work/etcd/compose.yaml"
check 'the cluster survives a move of all nodes' "$ordeal" run "$work/etcd" --seed "$ORDEAL_SEED" \
    --nemesis address-change:target=all --time 10s --rate 10
done_testing
