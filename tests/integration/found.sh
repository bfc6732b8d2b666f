#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The scenarios of docs/FOUND.md still show their anomalies in Debian's servers.
# Servers from conda-forge have their own tests, such as minio.sh.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse

"$ordeal" gate found --provider local --lanes 1 --seed "$ORDEAL_SEED" "$@" >&2
check "'gate found' passes" [ $? = 0 ]
done_testing
