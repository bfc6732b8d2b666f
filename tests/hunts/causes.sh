#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# From a finding to its cause: a shrink starts from what happened, its result is a
# scenario that a person reads, and it claims no more than it has seen.
# With the argument 'hunts': whole hunts give one finding for each bug.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# With the bug 'forgets' a restart empties the server, and with 'sleeps' a pause does.
cat >start.py <<'END'
if "forgets" in BUGS and whole:
    print("skipping the log", flush=True)
    whole = ""
if "sleeps" in BUGS:
    __import__("signal").signal(18, lambda *_: values.clear())
END
# prepare BUG...
prepare() {
    set_key capabilities '[register]'
    set_key tolerates '[crash, pause]'
    set_key env "{BUG: '$*'}"
    sed -i "/^wal.truncate/r $work/start.py" kv/server.py
}
failing_run() {
    cat >run.yaml <<'END'
id: mixed
system: ./kv
provider: local
window: 12s
workload: {name: register, clients: 2, rate: 40, cold_keys: 16, weights: {read: 80, write: 20}}
nemesis:
  start_after: 0s
  optional: true
  max_concurrent: 2
  budget: {nodes_down: all}
  faults:
    - {fault: pause, label: a-3622, at: 500ms, duration: 100ms}
    - {fault: kill, duration: 100ms, on: {fault: a-3622, step: healed, after: 300ms}}
    - {fault: kill, on: {log: 'never logged'}}
    - {fault: pause, at: [7s, 8s, 9s], duration: 100ms}
END
    step run run run.yaml
}
hunt() {
    step hunt hunt ./kv --seed 1 --format json "$@"
}

# ---- the cases ----

shrinks() {
    prepare forgets
    failing_run
    step shrink shrink runs/latest --lanes 5 --budget 8m --format json
    cp runs/shrinks/*-*/shrink.json runs/shrinks/*-*/shrunk.yaml .
    step again run shrunk.yaml --repeat 2
}
mended() {
    prepare forgets
    failing_run
    set_key env '{BUG: none}'
    step early shrink runs/latest --budget 1ms --output early
    stop_when has_two_answers shrink runs/latest --lanes 2 --budget 5m
    step shrink shrink --resume last --budget 1ms
}
has_two_answers() {
    json_is runs/shrinks/*-*/shrink.json 'sum("failed" in answer for answer in j["answers"]) >= 2'
}
unshrunk() {
    prepare invent
    set_key knobs '{mode: [a, b, c, d, e, f, g, h]}'
    hunt --budget 5m --lanes 1 --max-findings 1 --no-shrink
    step text hunt --resume runs/hunts/*-* --no-shrink
}
one_bug() {
    prepare forgets
    hunt --budget 5m --nemesis crash,pause --strategy swarm
}
two_bugs() {
    prepare forgets sleeps
    hunt --budget 16m --nemesis crash,pause --strategy swarm --max-findings 2
}

if [ "${1-}" = hunts ]; then
    for case in one_bug two_bugs; do
        start "$case"
        wait
    done
    check 'a server with one bug gives one finding' json_is one_bug/hunt.out \
        '[set(f["needs"]) <= {"kill", "stop"} for f in j["findings"]] == [True]'
    check 'a server with two bugs gives two, both shrunk' json_is two_bugs/hunt.out \
        'sorted("pause" in f["needs"] for f in j["findings"]) == [False, True]'
    check 'nothing is left' nothing_left
    done_testing
fi

start shrinks
start mended
start unshrunk
wait

# ---- the points ----

check 'a shrink starts without the faults that never fired or came later' \
    json_is shrinks/shrink.json 'sorted(f["fault"] for f in j["plan"]["faults"]) == ["kill", "pause"]'
check 'and with a shorter window' json_is shrinks/shrink.json 'j["plan"]["window_ms"] < 9000'
check 'the first fault of a sequence can go' json_is shrinks/shrink.out \
    'j["outcome"] == "shrunk" and j["needs"] == ["kill"] and j["before"]["faults"] == 5'
sed 's/^/# /' shrinks/shrunk.yaml
check 'the scenario is named after anomaly and fault' grep '^id: [a-z-]*-after-kill$' shrinks/shrunk.yaml
check 'has a fault on one line' grep '^ *- {fault: kill, .*duration: .*}$' shrinks/shrunk.yaml
check 'and tells the story' grep '^# In one run: ' shrinks/shrunk.yaml
check 'it fails' exits shrinks/again 1

check 'a failure that does not come back is not called shrunk' \
    grep '^result  not repeated' mended/shrink.out
check 'and gets no scenario' test ! -e "$(echo mended/runs/shrinks/*-*)/shrunk.yaml"
check 'a budget that ends before the first run proves nothing' grep '^result  not shrunk' mended/early.out

check 'a finding that is not shrunk says so, with the command' \
    grep '^  shrink  *not shrunk: ordeal shrink /.*/finding-1/2' unshrunk/text.out
check 'its scenario is YAML' grep '^id: ' unshrunk/runs/hunts/*-*/finding-1/scenario.yaml
check 'a hunt says which classes and options were off' \
    grep '^not used  .*--nemesis .*clock' unshrunk/text.out
check 'nothing is left' nothing_left
done_testing
