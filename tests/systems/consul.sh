#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Consul from conda-forge on local nodes.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need_release consul
cd "${work:?}" || exit 99
printf 'name: consul\nbinary: "%s"\n' "${release:?}" >consul.yaml

check 'consul lacks nothing' "${ordeal:?}" system test ./consul.yaml
check 'it passes without faults' \
    "$ordeal" run ./consul.yaml --workload set --nemesis none --time 5s --rate 30 --concurrency 4
check 'and survives the kill of its leader' "$ordeal" run ./consul.yaml \
    --nemesis kill:target=primary --time 12s --rate 30 --concurrency 4
done_testing
