#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The script of a saved state sends declared requests, with the ids that 'setup' had captured.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/applications/lists" .
sed -i /^recovery_s/d lists/system.yaml
echo '{id: short, window: 1s, workload: {name: set, clients: 1, rate: 30, keys: 1},
  evidence: {window_operations: 1, operations: 1}}' >short.yaml

check 'a server that never flushes passes' \
    "${ordeal:?}" run ./short.yaml --system ./lists --record-disks --quiet --seed "$ORDEAL_SEED"
check_status 'a sweep finds the loss' 1 "$ordeal" crash-states --sweep
state=$(realpath "$ORDEAL_OUTPUT/latest/state")
sed -i /^installed_client=/d "$state/restart.sh"
check_status 'the script shows it with the client of its archive' 1 sh "$state/restart.sh"
check 'which asks for the captured list' grep 'GET /lists/[0-9]' out
sed -i 's|/saved/ordeal-requests|/saved/absent|' "$state/restart.sh"
check_status 'without a client that runs, it is unclear' 2 sh "$state/restart.sh"
check 'and says what to install' grep 'install libcurl' out
done_testing
