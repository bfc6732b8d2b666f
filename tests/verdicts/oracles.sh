#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The checks at the end of a run and on the nodes' status: each finds its
# defect, and stays silent on a system that only looks like it.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
work=${work:?}
cd "$work" || exit

need_local_nodes

# start NAME: runs NAME/run.yaml in the background, because most time is waiting.
start() { spawn run_case "$@"; }
run_case() {
    "$ordeal" run "$1/run.yaml" --system "./$1" --provider local -o "$1/runs" \
        >"$1/out" 2>"$1/err"
    echo $? >"$1/status"
}

# store NAME DEFECTS WORKLOAD [KEY [RECOVERY_S]]: starts a run of oracles-client.py.
store() {
    mkdir "$1"
    cp "$ORDEAL_SRCDIR/tests/verdicts/oracles-client.py" "$1/client.py"
    cat >"$1/system.yaml" <<END
name: store
client: python3 -S client.py $2
capabilities: [set, append]
ports: [7000]
status: true
recovery_s: ${5:-1}
start: exec sleep 1000
${4:-}
END
    cat >"$1/run.yaml" <<END
id: $1
workload: {$3, clients: 2, rate: 60}
window: 3s
evidence: {operations: 1}
END
    start "$1"
}

# raft BUG: the caller writes BUG/run.yaml.
raft() {
    cp -R "$ORDEAL_SRCDIR/tests/raft" "$1"
    chmod -R u+w "$1"
    echo "$1" >"$1/bug"
}

# ends NAME STATUS TEXT: the exit status, and a line of the verdict.
ends() {
    cat "$1/out"
    [ "$(cat "$1/status")" = "$2" ] && grep -q -- "$3" "$1/out"
}

# entry NAME CHECKER EXPRESSION: holds of the checker's entry c.
entry() {
    json_is "$1/runs/latest/manifest.json" \
        "[$3 for c in j['checkers'] if c['checker'] == '$2'] == [True]"
}

store replicas 'hole two-primaries stuck-node' 'name: set, weights: {read: 0}'
store stuck 'stuck no-terms' 'name: set'
store read-only read-only 'name: append'
store leader-only leader-only 'name: set'
store lagging lagging 'name: set'
store emptied emptied 'name: set'
store witness witness 'name: set'
store lazy lazy 'name: set'
raft diverge
cat >diverge/run.yaml <<'END'
id: quorum
workload: {name: register, keys: 1, clients: 2, rate: 40}
window: 4s
liveness: quorum
nemesis: {faults: [{fault: kill, target: n3, at: 1500ms, duration: 100ms}]}
END
start diverge
wait

check 'the final reads find a replica that lacks elements' \
    ends replicas 1 '^why  *violation: stale_read: a linearizable read on n2 .* lacks'
check 'two primaries in one term' ends replicas 1 'dual_primary: split brain: term 7'
check 'each node that took writes must take one again' \
    ends replicas 1 'no write succeeded through n3 in'
check 'a cluster that refuses all requests makes no progress' \
    ends stuck 1 '^why  *violation: availability: no progress.*error_3100 ('
check 'the finding has its name and its span' entry stuck availability \
    "c['anomaly'] == 'no-progress' and c['timed']['to_ns'] - c['timed']['from_ns'] >= 1e9"
check 'the summary has the error' grep 'Most frequent errors: error_3100' stuck/runs/latest/summary.md
check 'without terms nothing is claimed' ends stuck 1 'dual_primary is not applicable'
for file in summary.md:'not applicable' junit.xml:'<skipped' report.html:'not applicable'; do
    check "nor in ${file%%:*}" grep -q "${file#*:}" "stuck/runs/latest/${file%%:*}"
done
check 'read-only transactions are no changes' ends read-only 4 'changes: 0, at least 1 needed'
check 'backups may refuse everything, also a former leader' ends leader-only 0 '^passed'
check 'its terms were compared' entry leader-only dual_primary "c['verdict'] == 'valid'"
check 'a replica that never catches up' ends lagging 1 'stuck replica: n3 stayed at commit position 20 '
check 'is named in the headline' grep -i 'stuck replica on n3' lagging/out
check 'so is one that fell back to 0' ends emptied 1 'stuck replica: n3 stayed at commit position 0 '
check 'but no witness that never left it' ends witness 0 '^passed'
check 'one that is always a write behind is not stuck' ends lazy 0 '^passed'
check 'a Raft follower that applies differently' \
    ends diverge 1 '^why  *violation: replica_divergence: .*n3'
check 'Raft makes progress without a node' entry diverge quorum_liveness "c['verdict'] == 'valid'"
check 'nothing is left' nothing_left
[ -n "${ORDEAL_NIGHTLY:-}" ] || done_testing

store weak hole 'name: set' 'isolation: snapshot-isolation'
# Some read must show an element before the defect begins, and the window must be too short
# for a stall.
store unreadable unreadable 'name: set, weights: {add: 50, read: 50}' '' 4
store full full 'name: set'
# The skeleton keeps its only key on n1.
"$ordeal" system new sharded >/dev/null
echo 'recovery_s: 2' >>sharded/system.yaml
sed s/n3/n1/ diverge/run.yaml >sharded/run.yaml
start sharded
wait

check 'with stale reads allowed, a replica never converges' ends weak 1 'violation: agreement'
check 'and the result says what was checked' grep "stale_read is not applicable.*set-full" weak/out
check 'failed final reads are explained' \
    ends unreadable 4 'the final reads failed: 2 of 2 objects.*error_3100 ('
check 'a full system is not stuck' ends full 0 'availability is not applicable.*full'
check 'a store that needs all nodes has no live quorum' \
    ends sharded 1 'violation: quorum_liveness: no progress.* faults only on n1'
check 'although it recovers' entry sharded availability "c['verdict'] == 'valid'"

# Both followers lose more entries than the flow-control window holds.
raft wedge
# An election repairs it, so not every run has the defect at its end.
check_rate 'a Raft leader that never frees its window' 60 \
    run_shows '^why +violation: availability: (no progress|stuck replica)' availability \
    wedge/scenarios/backups-only.yaml --system ./wedge
check 'nothing is left' nothing_left
done_testing
