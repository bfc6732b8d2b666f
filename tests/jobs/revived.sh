#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# revived.sh [CASE...]: workers that one fault leaves hanging do not pass because a later fault
# restarts them, and an anomaly that is excused after the window gets its calm.
# shellcheck disable=SC2317 # check calls them
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

mkdir queue
cp "$ORDEAL_SRCDIR/tests/jobs/revived.py" queue/

# describe BUG [KEYS OF DOWNSTREAM]
describe() {
    cat >queue/system.yaml <<END
name: queue
files: {/data/opt/revived.py: revived.py}
env: {PROVIDER: '{downstream.url}', QUEUE: 'http://queue:8080', BUG: $1}
roles:
  queue: {start: 'exec /usr/bin/python3 /data/opt/revived.py queue {data}', ports: [8080]}
  worker: {start: 'exec /usr/bin/python3 /data/opt/revived.py worker {data}'}
recovery_s: 6
downstream: {lease: 3s, dead_letters: false, prefetch: false${2:+, $2},
             repeats_after: [crash, pause, lost_response, slow_call]}
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}', json: {account: '{lane}'}}
      state: {path: '/{job}', value: /state, absent: [404]}
END
}

# schedule AWAITS WINDOW FAULTS
schedule() {
    printf '%s\n' 'id: s' 'system: ./queue' 'provider: local' "await_restarts: $1" "window: $2" \
        'workload: {name: jobs, rate: 40}' "nemesis: {budget: {nodes_down: all}, start_after: 0s, faults: [$3]}" >run.yaml
}

# restart_at TIME
restart_at() {
    echo "{fault: kill, target: worker, at: $1, duration: 200ms}"
}

run() {
    "${ordeal:?}" run "$@" --seed "$ORDEAL_SEED"
}

# twins BUG NAME COMMAND...
twins() {
    twins_bug=$1 twins_name=$2
    shift 2
    describe "$twins_bug"
    check_status "$twins_name: workers that hang fail" 1 "$@"
    check 'for their stall' grep -rqE 'stalled-backlog|lost_job: ' runs
    rm -rf runs
    describe none
    check_status 'their correct twin passes' 0 "$@"
}

partition() {
    schedule true 9s "{fault: partition, target: worker, shape: isolate, at: 2s, duration: 2s}, $(restart_at 5s)"
    twins silent 'a partition, and a restart 1 s after it' run run.yaml
    describe slow
    check_status 'so do workers that back off for longer' 0 run run.yaml
}

hurried() {
    schedule false 11s "{fault: kill, target: queue, at: 2s, duration: 500ms}, $(restart_at 8s)"
    describe refused
    check_status 'a plan that does not wait leaves the hang undecided' 2 run run.yaml
    check 'and names the remedy' grep await_restarts out
    describe none
    check_status 'the correct twin passes it' 0 run run.yaml
}

late() {
    schedule false 5s '{fault: kill, target: worker, at: 2s, duration: end}'
    describe overlap 'lane: /account, exclusive: true'
    check_status 'lanes that overlap after a heal at the end fail' 1 run run.yaml
    check 'in a calm after it' grep 'the load went on' runs/latest/summary.md
    describe none 'lane: /account, exclusive: true'
    check_status 'their correct twin passes' 0 run run.yaml
}

kills() {
    twins refused '--nemesis kill' run ./queue --nemesis kill --time 20s --nemesis-interval 4s
}

default() {
    twins refused 'the default plan' run ./queue --time 30s
}

gate() {
    twins refused 'a gate' "$ordeal" gate ./queue --nemesis crash --lanes 1 --seed "$ORDEAL_SEED"
}

[ $# != 0 ] || set -- partition hurried late
for name; do "$name"; done
check 'nothing is left' nothing_left
done_testing
