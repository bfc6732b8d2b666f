#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Gates and hunts do not pass a system that is broken or untested: not after a rebuild,
# and not beside a known finding.  tests/suites has the cases that need no real system.
# The cases run in parallel, each in its own directory.  The points come last.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
need_local_nodes
cd "$work" || exit 99
export ORDEAL_OUTPUT=runs
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"

cat >known.yaml <<'END'
- {signature: "fatal_log: KeyError: 'metrics'*", link: issue-1}
- {signature: "set-full: duplicated", link: issue-2}
- {signature: "test_command: *test_v1_login*", link: issue-3}
- {signature: "unexpected_exit: faulty, signal 11*", link: issue-4}
END

# ---- the cases ----

only_known() {
    set_key env '{BUG: exception}'
    row crash register 4s kill
    gate
}
no_command() {
    set_key env '{BUG: exception}'
    set_key workloads '{suite: {command: no-such-program}}'
    row none suite 1s
    gate
}
two_anomalies() {
    set_key env '{BUG: duplicate lose}'
    row none set 2s
    gate
}
two_tests() {
    # The names differ only in a digit, and much output follows the new failure.
    printf '%s\n' 'echo FAILED api.py::test_v2_login' 'seq 5000' \
        'echo FAILED api.py::test_v1_login' 'exit 1' >kv/suite.sh
    set_key workloads '{suite: {command: sh suite.sh}}'
    row none suite 1s
    gate
}
outage() {
    set_key capabilities '[register]'
    # A child of the server crashes at the first write.  The server stops writing after five
    # compare-and-sets, so not during the setup of the workload.
    sed -i '/^def serve/a\    if request["f"] != "read" and counts.get("cas", 0) >= 5:\
        return {"outcome": "fail", "error": "busy"}' kv/server.py
    child='until [ -s {data}/wal ]; do sleep 0.1; done; kill -SEGV \$\$'
    set_key start "sh -c \"$child\" & exec python3 -S /data/opt/server.py {data}"
    step hunt hunt ./kv --nemesis none --seed 1 --lanes 1 --budget 30s --max-findings 1 --no-shrink
}
# A finished gate, and a test command that writes its report beside the system.
rebuilt_later() {
    set_key workloads '{suite: {command: "sh suite.sh report.xml"}}'
    sed -i '/^echo/,$c date +%N >"$1"' kv/suite.sh
    row none suite 1s
    row none suite 1s
    gate
    step same gate --resume runs/gates/*/
    cp runs/gates/*/gate.json same.json
    printf '%s\n' 'exit 1' >>kv/suite.sh
    step resume gate --resume runs/gates/*/
}
empty_class() {
    row crash register 1s
    gate --known ../known.yaml --known ../known.yaml
}
idle_hunt() {
    set_key capabilities '[register]'
    step hunt hunt ./kv --nemesis first-start --seed 1 --lanes 1 --budget 14s
}
repeats() {
    set_key env '{BUG: invent}'
    seeded run run ./kv --workload register --clients 1 --nemesis none --time 1s
    step shrink shrink runs/latest --budget 5s
    set_key env '{BUG: none}'
    step repeat run ./kv --workload register --clients 1 --nemesis none --time 1s --repeat 2
}

# The long cases come first.
for case in outage idle_hunt rebuilt_later only_known no_command two_anomalies two_tests repeats \
    empty_class; do
    start $case
done
wait

# ---- the points ----

# never_ran STEP NAME: the list of what was not tested has the name.
never_ran() {
    grep '^not tested: ' "$1.out"
    grep -qE "^not tested: ([^:]*, )?$2[,:]" "$1.out"
}
# finding CASE STATE TEXT: the gate has a finding in that state with the text in its signature.
finding() {
    json "$1"/runs/gates/*/gate.json 'j["findings"]'
    json_is "$1"/runs/gates/*/gate.json \
        "any(f['state'] == '$2' and '$3' in f['signature'] for f in j['findings'])"
}
# has_ledger DIRECTORY...: each has valid records, and each trial that started has ended.
has_ledger() {
    python3 - "$ORDEAL_SRCDIR/docs/schemas" "$@" <<'END'
import json, sys, jsonschema
schema = json.load(open(sys.argv[1] + "/ledger.json"))
resolver = jsonschema.RefResolver(f"file://{sys.argv[1]}/", schema)
for directory in sys.argv[2:]:
    records = [json.loads(line) for line in open(directory + "/ledger.jsonl")]
    ids = {"started": set(), "interrupted": set(), "finished": set()}
    for record in records:
        jsonschema.validate(record, schema, resolver=resolver)
        assert record["ordeal-ledger"] == 1, record
        ids[record["state"]].add(record["id"])
    assert ids["started"], directory
    assert ids["started"] <= ids["interrupted"] | ids["finished"], (directory, ids)
END
}

check 'a gate with only a known finding passes' exits only_known/gate 0
check 'it lists the finding' finding only_known known KeyError
check 'and nothing that never ran' sh -c '! grep -E "never ran|^not tested: .*(not run|budget)" only_known/gate.out'
check 'a known finding does not excuse a missing test command' exits no_command/gate 2
check 'that gate had the finding' finding no_command known KeyError

check 'a second --known gets a warning' grep 'only the last --known' empty_class/gate.err
check 'a second anomaly beside a known one fails the gate' exits two_anomalies/gate 1
check 'the duplicates are known' finding two_anomalies known 'set-full: duplicated'
check 'the lost writes are new' finding two_anomalies new 'set-full: lost'
check 'so does a second failing test' exits two_tests/gate 1
check 'the first test is known' finding two_tests known test_v1_login
check 'the second is new' finding two_tests new test_v2_login

check 'an outage beside a known crash fails a hunt' exits outage/hunt 1
check 'the crash is known, and the outage is new' json_is outage/runs/hunts/*/hunt.json \
    '{(s.split(":")[0], "known" in f) for f in j["findings"] for s in f["signatures"]} \
        == {("unexpected_exit", True), ("availability", False)}'

check 'a report of a test command is no new build' exits rebuilt_later/gate 0
check 'a finished gate of the same build runs nothing' json_is rebuilt_later/same.json \
    'j["status"] == "passed" and all(len(r["attempts"]) == 1 for r in j["rows"])'
check 'one of another build runs its rows again' exits rebuilt_later/resume 1

check 'a gate whose class has no fault is insufficient' exits empty_class/gate 4
check 'which proves nothing about that class' grep 'its row has no fault' empty_class/runs/gates/*/gate.json
check 'so is a hunt that injected no fault' exits idle_hunt/hunt 4
check 'it names the class' never_ran idle_hunt/hunt first-start

check 'each gate has a ledger' has_ledger ./*/runs/gates/*-*/
check 'each hunt has one' has_ledger ./*/runs/hunts/*-*/
check 'a shrink has one' has_ledger repeats/runs/shrinks/*-*/
check 'a repeated run passes' exits repeats/repeat 0
check 'and has a ledger' has_ledger repeats/runs/repeats/*-*/
check 'nothing is left' nothing_left
done_testing
