#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# MongoDB, which Debian has not: the directory of a release, here conda-forge's, on
# local nodes.  Its known anomaly is found.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need package:python3-pymongo
need_local_nodes
need_release mongodb
mongo=${release:?}

printf 'name: mongodb\nbinary: "%s"\n' "$mongo" >"$work/safe.yaml"
check 'mongodb lacks nothing' "$ordeal" system test "$work/safe.yaml"
check_status 'two kills during starts are a violation' 1 \
    "$ordeal" run mongodb-empty-journal --provider local --system "$work/safe.yaml" --output "$work/runs"
check 'a journal file is too short' grep -q 'failed to read 128 bytes at offset 128' "$work/runs/latest/nodes.log"
done_testing
