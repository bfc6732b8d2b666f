#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# servers.sh [NAME...]: real HTTP servers pass 'gate ci' with declared requests alone.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "$work" || exit 99

[ $# != 0 ] || set -- etcd json-server radicale
for name; do
    system=./$name
    cp -r "$ORDEAL_SRCDIR/tests/applications/servers/$name" .
    have "$name" "package:$(sed -n 's/^packages: \[\([a-z0-9-]*\).*/\1/p' "$system/system.yaml")" || continue
    [ ! -e "$system/package.json" ] ||
        check "$name is installed" npm install --prefix "$system" --ignore-scripts --no-audit --no-fund
    check "$name: system test misses nothing" "$ordeal" system test "$system"
    check "$name: the gate passes" "$ordeal" gate "$system" ci --seed "$ORDEAL_SEED"
done
check 'nothing is left' nothing_left
done_testing
