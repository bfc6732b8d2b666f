#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# MinIO from conda-forge on local nodes.  Its stale listings are found.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need package:python3-botocore curl
need_release minio-server=2025.1.20
cd "${work:?}" || exit 99
printf 'name: minio\nbinary: "%s"\n' "${release:?}" >minio.yaml

check 'minio lacks nothing' "${ordeal:?}" system test ./minio.yaml
check 'it passes without faults' \
    "$ordeal" run ./minio.yaml --nemesis none --time 5s --rate 30 --concurrency 4
check 'also on one node, as in a hunt' \
    "$ordeal" run ./minio.yaml --nodes 1 --nemesis none --time 2s --rate 20 --concurrency 2
check_status 'the listings of a partitioned node are a violation' 1 \
    "$ordeal" run minio-stale-listing --system ./minio.yaml --provider local --seed 1
check 'they are stale' grep '^found *stale read' out
done_testing
