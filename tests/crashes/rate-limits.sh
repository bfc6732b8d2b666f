#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A key that answers only 429 after the last heal has not recovered. A rate limiter passes, also
# one that counts the requests that it refuses.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# limited HABIT WORKLOAD RECOVERY_S [LIST OF DEFINITE ERRORS]
limited() {
    mkdir "$1-$2" && cd "$1-$2" || exit
    cat >system.yaml <<END
name: limited
nodes: 1
ports: [8080]
recovery_s: $3
packages: [python3]
files: {/data/opt/limited.py: $ORDEAL_SRCDIR/tests/crashes/limited.py}
start: exec /usr/bin/python3 -B /data/opt/limited.py {data}/log $1 $2
protocol:
  name: http
  requests:
    $2:
      add: {method: POST, path: '/{key}/{value}'${4:+, fail: $4}}
      read: {path: '/{key}', value: /value}
END
    printf '%s\n' 'id: limited' 'system: ./system.yaml' 'window: 4s' \
        "workload: {name: $2, clients: 2, rate: 60, keys: 2, key_writes: 20}" \
        'nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, at: 1s, duration: 200ms}]}' >run.yaml
    seeded run run ./run.yaml
}
spawn limited stuck counter 4
spawn limited stuck set 4 '[429]'
spawn limited strict counter 60
wait

for workload in counter set; do
    check "a key of a $workload that stays at 429 is a violation" exits stuck-$workload/run 1
    check 'although it was retired' grep "partial outage: 'add' on key .*http_429" stuck-$workload/run.out
done
check 'a limiter that wants a second of silence passes' exits strict-counter/run 0
check 'nothing is left' nothing_left
done_testing
