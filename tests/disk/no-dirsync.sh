#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A store that renames its file, and never flushes the directory, fails a default run.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "${work:?}" || exit 99
cp "$ORDEAL_SRCDIR/tests/disk/store.py" .

# run MODE SEED
run() {
    cat >system.yaml <<END
name: store
nodes: 1
ports: [7000]
files: {/data/opt/store.py: store.py}
start: exec /usr/bin/python3 -S /data/opt/store.py $1 {data}/state
protocol:
  name: http
  requests:
    register:
      read: {path: '/{key}', value: /value}
      write: {method: PUT, path: '/{key}/{value}'}
END
    "${ordeal:?}" run . --provider local --seed "$2" --output "runs-$1" --end-on-violation </dev/null
}

found=0
for i in 1 2 3 4 5; do
    run rename $((ORDEAL_SEED + i)) >"out-$i" 2>&1
    [ $? != 1 ] || found=$((found + 1))
done
note "$found of 5 runs have failed"
check 'four of five default runs find the lost write' test "$found" -ge 4
check_status 'a flush of the directory mends it' 0 run dirsync "$ORDEAL_SEED"
check 'nothing is left' nothing_left
done_testing
