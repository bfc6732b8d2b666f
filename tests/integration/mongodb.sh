#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# MongoDB, which Debian has not: the directory of a release, here conda-forge's, on
# local nodes.  Its known anomaly is found.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

mongo=${ORDEAL_CACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ordeal}/mongodb
fetch() {
    export CONDA_PKGS_DIRS="$work/packages"
    mkdir -p "${mongo%/*}"
    rm -rf "$mongo.new"
    timeout 300 micromamba create -y -q -p "$mongo.new" -c conda-forge --override-channels mongodb &&
        mv "$mongo.new" "$mongo"
}

need package:python3-pymongo
need_local_nodes
if [ ! -x "$mongo/bin/mongod" ]; then
    need micromamba
    fetch >"$work/fetch" 2>&1 || bail_out "micromamba: $(tail -n 1 "$work/fetch")"
fi

printf 'name: mongodb\nbinary: "%s"\n' "$mongo" >"$work/safe.yaml"
printf 'name: mongodb-w1\nbinary: "%s"\n' "$mongo" >"$work/w1.yaml"
check 'mongodb lacks nothing' "$ordeal" system test "$work/safe.yaml"
check_status 'a failover rolls back what only the primary had' 1 \
    "$ordeal" run mongodb-failover --provider local --system "$work/w1.yaml"
check 'which a checker says' grep 'set-full' "$work/out"
done_testing
