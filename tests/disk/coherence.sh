#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# On a local node, no read goes back in time, whatever other processes do with the file.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "$work" || exit 99
cp "$ORDEAL_SRCDIR/tests/disk/coherence.py" .
cat >system.yaml <<'END'
name: pages
nodes: 1
ports: [7000]
files: {/data/opt/coherence.py: coherence.py}
start: exec /usr/bin/python3 -S /data/opt/coherence.py {data}
protocol: {name: http, requests: {unique_ids: {generate: {path: /, value: body}}}}
END

check 'the cluster starts' "$ordeal" up --system . --provider local
# Its effect is not proven yet, because nothing writes.
"$ordeal" fault inject io-delay file=page operation=write delay=500ms --target n1
check 'writes are delayed' [ $? -eq 4 ]
"$ordeal" exec n1 -- cat /tmp/seen >seen
cat seen
check 'an open brings no old bytes back' grep -qx 'open bb' seen
check 'nor does the start of a writeback' grep -qx 'sync_file_range cc' seen
check 'the cluster ends' "$ordeal" down
check 'nothing is left' nothing_left
done_testing
