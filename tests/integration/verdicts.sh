#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Gates and hunts do not pass a system that is broken or untested: not after an
# interruption, a rebuild or a short budget, and not beside a known finding.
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

# ---- the parts of a case ----

# interrupt_when COMMAND...: starts the gate, and sends it SIGTERM once the command succeeds.
interrupt_when() {
    "$ordeal" gate ./rows.yaml --system ./kv >gate.out 2>gate.err &
    until "$@" >/dev/null 2>&1 || ! kill -0 $!; do sleep 0.2; done
    kill $!
    wait $!
    cp runs/gates/*/gate.json interrupted.json
}

# ---- the cases ----

once() {
    cp "$ORDEAL_SRCDIR/tests/lib/lie-once.py" kv
    set_key client 'python3 -S lie-once.py python3 -S client.py'
    export LIE_ONCE="$PWD/lie"
    touch lie
    row none register 10s
    interrupt_when test -e lie.told
    step resume gate --resume last
}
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
no_row() {
    set_key env '{BUG: exception}'
    step gate gate ci --system ./kv --budget 1s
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
forgotten() {
    set_key capabilities '[register]'
    set_key env '{BUG: exception}'
    step hunt hunt ./kv --nemesis none --seed 1 --lanes 1 --budget 25s
    cp runs/hunts/*/hunt.json known.json
    cp runs/hunts/*/"$(json known.json 'j["findings"][0]["bundle"]')/manifest.json" .
    : >kv/known-findings.yaml
    step resume hunt --resume runs/hunts/*-*/
    echo '- {signature: "fatal_log: *", link: issue-1, expires: 2020-01-31}' >kv/known-findings.yaml
    step expired hunt --resume runs/hunts/*-*/
}
in_second_row() {
    json_is runs/gates/*/gate.json '[r["state"] for r in j["rows"]] == ["done", "running"]'
}
# rebuild SCRIPT: edits the server with sed between the two rows of a gate.
rebuild() {
    row crash set 4s kill
    row none set 5s
    interrupt_when in_second_row
    sed -i "$1" kv/server.py
    step resume gate --resume last
}
rebuilt_broken() {
    rebuild '/wal.write(/d'
}
rebuilt_correct() {
    rebuild '1a # another build'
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
# Each row names the system, with settings of its own.
own_systems() {
    for name in a b; do
        printf '%s\n' "id: $name" "system: {name: ./kv, env: {ROW: $name}}" 'provider: local' \
            'window: 3s' 'workload: {name: set, clients: 1, rate: 30}' >"$name.yaml"
        echo "  - scenario: $name.yaml" >>rows.yaml
    done
    step gate gate ./rows.yaml --lanes 1 &
    until test -e runs/a/*-*/history.ordeal || ! kill -0 $!; do sleep 0.1; done
    echo '# another build' >>kv/server.py
    wait $!
    step again gate --resume runs/gates/*/
    mv kv/server.py .
    step missing gate --resume runs/gates/*/
    sed '/^BUGS/a BUGS = ["lose"]' server.py >kv/server.py
    step broken gate --resume runs/gates/*/
}
rebuilt_shrink() {
    set_key env '{BUG: invent}'
    step run run ./kv --workload register --clients 4 --rate 30 --nemesis none --time 2s
    "$ordeal" shrink runs/latest --lanes 1 >shrink.out 2>shrink.err &
    until json_is runs/shrinks/*/shrink.json 'len(j["answers"]) >= 3' || ! kill -0 $!; do
        sleep 0.5
    done >/dev/null 2>&1
    kill $!
    wait $!
    cp runs/shrinks/*/shrink.json before.json
    mv kv/server.py .
    step missing shrink --resume last --lanes 1
    sed '/^BUGS/a BUGS = []' server.py >kv/server.py
    step fixed shrink --resume last --lanes 1
    step again shrink --resume last --lanes 1
}
# The run ends after its gate was killed.  Then its bundle is deleted.
orphan() {
    set_key env '{BUG: invent}'
    row none register 2s
    "$ordeal" gate ./rows.yaml --system ./kv >gate.out 2>gate.err &
    until grep -qs started runs/gates/*/*.out || ! kill -0 $!; do sleep 0.1; done
    kill -KILL $!
    for _ in $(seq 600); do
        ! grep -qs finished runs/gates/*/*.out || break
        sleep 0.1
    done
    rm -r runs/none
    step resume gate --resume last
}
some_faults() {
    set_key tolerates '[crash, pause]'
    row crash register 4s kill
    row pause register 1h pause
    gate --budget 5m
}
no_faults() {
    row none register 1s
    row crash register 1h kill
    gate --budget 5m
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
    step run run ./kv --workload register --clients 1 --nemesis none --time 1s
    step shrink shrink runs/latest --budget 5s
    set_key env '{BUG: none}'
    step repeat run ./kv --workload register --clients 1 --nemesis none --time 1s --repeat 2
}

# The long cases come first.
for case in outage forgotten idle_hunt once rebuilt_broken rebuilt_correct rebuilt_later \
    own_systems rebuilt_shrink; do
    start $case
done
for case in only_known no_command no_row two_anomalies two_tests some_faults no_faults repeats \
    orphan empty_class; do
    start $case
done
wait

# ---- the points ----

# never_ran STEP NAME: the last line lists the name.
never_ran() {
    tail -n 1 "$1.out"
    tail -n 1 "$1.out" | grep -qE "never ran: (.*, )?$2\\b"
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

check 'a gate is interrupted after a violation' json_is once/interrupted.json \
    'j["state"] == "interrupted" and __import__("os").path.exists("once/lie.told")'
check 'the resumed gate fails, although the violation does not come again' exits once/resume 1

check 'a gate with only a known finding passes' exits only_known/gate 0
check 'it lists the finding' finding only_known known KeyError
check 'and nothing that never ran' sh -c '! grep "never ran" only_known/gate.out'
check 'a known finding does not excuse a missing test command' exits no_command/gate 2
check 'that gate had the finding' finding no_command known KeyError
check 'nor does it excuse a gate that ran no row' exits no_row/gate 4
check 'whose last line says what never ran' never_ran no_row/gate '.*crash'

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
check 'a hunt with only a known finding passes' exits forgotten/hunt 0
check 'it lists the finding' json_is forgotten/known.json \
    '["known" in f for f in j["findings"]] == [True]'
check 'with its link' grep -E '^  known +issue-1$' forgotten/hunt.out
check 'and keeps its bundle' json_is forgotten/manifest.json 'j["status"] == "violation"'
check 'without the entry, the resumed hunt fails' exits forgotten/resume 1
check 'so it does with an expired one' exits forgotten/expired 1
check 'and says why' grep -E '^  expired +2020-01-31$' forgotten/expired.out

for case in rebuilt_broken rebuilt_correct; do
    check "$case: the first build passed the first row" json_is $case/interrupted.json \
        'j["state"] == "interrupted" and j["rows"][0]["status"] == "passed"'
    check "$case: the resumed gate runs it again" json_is $case/runs/gates/*/gate.json \
        "len(j['rows'][0]['attempts']) > $(json $case/interrupted.json 'len(j["rows"][0]["attempts"])')"
done
check 'a new build that loses writes in a crash fails' exits rebuilt_broken/resume 1
check 'a correct one passes' exits rebuilt_correct/resume 0
check 'a report of a test command is no new build' exits rebuilt_later/gate 0
check 'a finished gate of the same build runs nothing' json_is rebuilt_later/same.json \
    'j["status"] == "passed" and all(len(r["attempts"]) == 1 for r in j["rows"])'
check 'one of another build runs its rows again' exits rebuilt_later/resume 1
check 'a rebuild between rows with different settings is insufficient' exits own_systems/gate 4
check 'and passes when resumed' exits own_systems/again 0
check 'a missing program is named' grep 'cannot tell whether.*server.py' own_systems/missing.err
check 'a system that only the rows name is tested again, too' exits own_systems/broken 1
check 'a shrink names a missing program' grep server.py rebuilt_shrink/missing.err
check 'and refuses another build' grep 'system has changed' rebuilt_shrink/fixed.err
check 'neither counts as a result' json_is rebuilt_shrink/runs/shrinks/*/shrink.json \
    'j["answers"] == json.load(open("rebuilt_shrink/before.json"))["answers"]'
check 'a violation outlives its bundle' exits orphan/resume 1

check 'a gate whose budget leaves out one class of two passes' exits some_faults/gate 0
check 'its last line names that class' never_ran some_faults/gate pause
check 'and not the other' sh -c '! tail -n 1 some_faults/gate.out | grep "never ran.*crash"'
check 'a gate whose budget leaves out all faults is insufficient' exits no_faults/gate 4
check 'its last line names them' never_ran no_faults/gate crash
check 'its JUnit has an error' grep '<error message="insufficient; no fault was tested' \
    no_faults/runs/gates/*/junit.xml
check 'so is a gate whose class has no fault' exits empty_class/gate 4
check 'which proves nothing about that class' grep 'its row has no fault' empty_class/runs/gates/*/gate.json
check 'so is a hunt that injected no fault' exits idle_hunt/hunt 4
check 'its last line names the class' never_ran idle_hunt/hunt first-start

check 'each gate has a ledger' has_ledger ./*/runs/gates/*-*/
check 'each hunt has one' has_ledger ./*/runs/hunts/*-*/
check 'a shrink has one' has_ledger repeats/runs/shrinks/*-*/
check 'a repeated run passes' exits repeats/repeat 0
check 'and has a ledger' has_ledger repeats/runs/repeats/*-*/
check 'nothing is left' nothing_left
done_testing
