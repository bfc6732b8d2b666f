#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Overlaps that outlast the excuse of the last fault are a violation.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

mkdir queue
cp "$ORDEAL_SRCDIR/tests/jobs/lasting.py" queue/
cat >queue/system.yaml <<'END'
name: queue
nodes: 1
files: {/data/opt/lasting.py: lasting.py}
start: exec /usr/bin/python3 /data/opt/lasting.py {data}
ports: [8080]
env: {PROVIDER: '{downstream.url}', BUG: 'yes'}
downstream: {lease: 3s, lane: /account, exclusive: true, dead_letters: false, prefetch: false}
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}', json: {account: '{lane}'}}
      state: {path: '/{job}', value: /state, absent: [404]}
END
cat >kill.yaml <<'END'
id: kill
system: ./queue
provider: local
window: 12s
workload: {name: jobs}
nemesis: {budget: {nodes_down: all}, start_after: 0s, faults: [{fault: kill, at: 4s, duration: 200ms}]}
END
check_status 'a queue whose lanes overlap after a restart fails' 1 "${ordeal:?}" run kill.yaml --seed "$ORDEAL_SEED"
check 'in the load after the window' grep 'the load went on' runs/latest/summary.md
sed -i "s/BUG: 'yes'/BUG: ''/" queue/system.yaml
check_status 'its correct twin passes' 0 "$ordeal" run kill.yaml --seed "$ORDEAL_SEED"
check 'nothing is left' nothing_left
done_testing
