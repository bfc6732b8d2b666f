#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'system test' tries what a hunt relies on, 'plan' refuses what cannot work, and
# secrets reach no history and change no result.
# The cases run in parallel, each in its own directory.  The points come last.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
work=${work:?} ordeal=${ordeal:?}
need_local_nodes
cd "$work" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# Replaces the single server by the skeleton, which has three nodes.
skeleton() {
    rm -r kv
    "$ordeal" system new kv
    sed -i 's/python3 \([/c]\)/python3 -S \1/' kv/system.yaml
}
# respond FUNCTION PYTHON: the client program answers that function itself, with this result.
respond() {
    sed -i "s/^def attempt(\([a-z]*\).*/&\\n    q = \\1\\n    if q['function'] == '$1':\\
        return {'outcome': 'ok', 'result': $2}/" kv/client.py
}
status() {
    set_key capabilities '[register]'
    set_key status true
    respond status "$1"
}
# members LIST REMOVE ADD
members() {
    set_key members "{list: '$1', remove: '$2', add: '$3'}"
}
# shellcheck disable=SC2016 # the node's shell expands it
listed='for n in n1 n2 n3; do [ -e /tmp/$n.gone ] || echo $n; done'
try() {
    step test system test ./kv
}
# scenario FAULT...: writes run.yaml.
scenario() {
    printf '%s\n' 'id: own' 'system: ./kv' 'window: 4s' 'workload: {name: register, rate: 30, clients: 1}' \
        'nemesis:' '  start_after: 0s' '  budget: {nodes_down: all}' '  faults:' >run.yaml
    printf '    - {%s}\n' "$@" >>run.yaml
}
says() { # says STEP PATTERN
    grep -e "$2" "$1.out" "$1.err" || ! cat "$1.out" "$1.err"
}

# ---- the cases ----

complete() {
    skeleton
    status "{'role': 'leader' if q['node'] == 'n2' else 'follower', 'commit': 7, 'digest': 'a'}"
    members "$listed" 'touch /tmp/{member}.gone' 'rm /tmp/{member}.gone'
    set_key knobs '{mode: [a, b], size: [1, 2, 3]}'
    set_key actions '{flush: sync, lead: {run: "test {node} = n2", target: primary}}'
    try
}
broken() {
    skeleton
    set_key deletes true
    set_key knobs '{mode: [good, bad], size: [1, 2]}'
    set_key install 'test {mode} = good'
    set_key actions '{compact: no-such-program, flush: sync}'
    members 'echo nobody' false false
    try
}
combined() {
    set_key capabilities '[register]'
    set_key knobs '{a: [0, 1], b: [0, 1], bug: [none, none, invent]}'
    set_key install 'test {a}{b} != 11'
    set_key env "{BUG: '{bug}'}"
    try
}
idle_delete() {
    set_key capabilities '[register]'
    set_key deletes true
    respond delete '{}'
    try
}
no_primary() {
    status "{'role': 'chief', 'digest': 'a'}"
    try
}
no_backup() {
    skeleton
    status "{'role': 'primary' if q['node'] == 'n1' else 'minion', 'commit': 7, 'digest': q['node']}"
    try
}
fixed_digest() {
    status "{'role': 'primary', 'commit': q['id'], 'digest': 'a'}"
    try
}
absent_digest() {
    status "{'role': 'primary', 'commit': 7, 'digest': ''}"
    try
    step run run ./kv --workload register --nemesis none --time 1s
}
slow() {
    set_key capabilities '[register]'
    set_key actions '{compact: sleep 12}'
    try
}
# Its workloads leave leases behind, which expire in the history of the next one.
replica() {
    step test system test replica
}
plans() {
    status "{'role': 'primary'}"
    members "$listed" false false
    set_key actions '{flush: sync}'
    for fault in member-replace partition 'kill, target: one-backup' 'kill, target: backups' \
        'action, name: flsh' 'kill, on: {event: ok}, target: other-backup'; do
        scenario "fault: $fault"
        step "${fault##* }" plan run.yaml
    done
    scenario 'fault: kill, target: one-backup' 'fault: kill, target: one'
    step mixed plan run.yaml
    set_key nodes 3
    scenario 'fault: member-replace, target: all'
    seeded all run run.yaml
    scenario 'fault: member-replace, target: majority'
    step majority plan run.yaml
}
wrong_list() {
    skeleton
    set_key members "{list: 'echo nobody', remove: 'false', add: 'false', stop_first: true}"
    scenario 'fault: member-replace, target: one, duration: 500ms'
    echo 'evidence: {faults: 1}' >>run.yaml
    seeded run run run.yaml
}
failing_mix() {
    set_key actions '{flush: "echo no such table >&2; false"}'
    scenario 'fault: action, name: flush, duration: 100ms'
    seeded run run run.yaml
}
slow_setup() {
    set_key capabilities '[register]'
    set_key setup 'sleep 22'
    try
}
portless_role() {
    set_key capabilities '[register]'
    sed -i '/^nodes:/d' kv/system.yaml
    set_key roles '{db: {}, idle: {start: exec sleep 1000, ports: []}}'
    seeded run run ./kv --nemesis none --time 2s
}
malformed_violation() {
    set_key capabilities '[register]'
    sed -i "s/^def attempt(.*/&\\n    return {'outcome': 'fail', 'error': 'x', 'violation': 'yes'}/" kv/client.py
    seeded run run ./kv --nemesis none --time 2s
}
secret_action() {
    export CI_TOKEN=Zq7hunterXX41
    set_key env '{TOKEN: {secret: CI_TOKEN}}'
    # shellcheck disable=SC2016
    set_key actions '{backup: "echo cannot log in to db://u:$TOKEN@h >&2; exit 3"}'
    scenario 'fault: action, name: backup, at: 500ms, duration: 100ms'
    seeded run run run.yaml
    step history history convert runs/latest
}
# The generator stores two secrets of one length, and the checker expects to read both.
secret_values() {
    export FIRST=Zq7hunterXX41 SECOND=Zq7hunterXX42
    set_key env '{FIRST: {secret: FIRST}, SECOND: {secret: SECOND}}'
    set_key capabilities '[]'
    set_key workloads '{tokens: {generator: python3 -S generator.py, checker: python3 -S checker.py}}'
    cat >kv/generator.py <<'EOF'
import json, os, sys
input()
print('{"protocol":1}', flush=True)
for n, line in enumerate(map(json.loads, sys.stdin)):
    for done in line["completed"]:
        assert done["outcome"] != "ok" or done["result"] == done["args"]
    token = os.environ[("FIRST", "SECOND")[n % 2]]
    step = {"function": "echo", "args": {"token": token, "map": {token: [token]}}}
    print(json.dumps(step if line["request"] == "next" else []), flush=True)
EOF
    cat >kv/checker.py <<'EOF'
import json, re, sys
tokens = set(re.findall(r'"token": ?"([^"]*)"', sys.stdin.read()))
print(json.dumps({"verdict": "valid" if len(tokens) == 2 else "unknown"}))
EOF
    respond echo "q['args']"
    seeded run run ./kv --nemesis none --time 2s
    step history history convert runs/latest
}
secret_word() {
    export PGPASSWORD=postgres
    set_key name postgres
    set_key env '{PGPASSWORD: {secret: PGPASSWORD}}'
    row crash register 4s kill
    gate --output postgres-runs
}
# Secrets that are a word of a crash report, a number, a key, and text that is escaped.
secret_forms() {
    export A=AssertionError B=00000000 C=function D='Zq"x\\y<7TAILA' E='pässwörd/TAILB'
    set_key env "{$(printf '%s: {secret: %s}, ' A A B B C C D D)E: {secret: E}}"
    set_key version '"printenv D"'
    cat >insert.py <<'EOF'
import traceback, urllib.parse
print(json.dumps(json.dumps(os.environ["D"])), json.dumps(os.environ["E"]), urllib.parse.quote_plus(os.environ["E"]))
try:
    assert not os.environ["A"]
except AssertionError:
    traceback.print_exc()
sys.stdout.flush()
EOF
    sed -i '/^wal.truncate/r insert.py' kv/server.py
    seeded run run ./kv --workload register --nemesis none --time 2s
}

for case in complete broken combined idle_delete no_primary no_backup fixed_digest slow replica \
    absent_digest plans wrong_list failing_mix slow_setup portless_role malformed_violation \
    secret_action secret_values secret_word secret_forms; do
    start $case
done
wait

check 'a complete system lacks nothing' exits complete/test 0
for line in "'status' names n2" "'digest' is" "action 'flush'" "action 'lead'" "'members' replaced" \
    'knobs: mode=b size=2' 'knobs: size=3'; do
    check "it has tried $line" says complete/test "^ok  *$line"
done
check 'the reference replica lacks nothing' exits replica/test 0
check 'a broken system fails' exits broken/test 3
check 'a delete that writes' says broken/test "^MISSING.*responses to 'register' contradict"
check 'the knob at fault' says broken/test "^MISSING  knobs: mode=bad: .*'install'"
check 'and not the other' says broken/test '^ok  *knobs: size=2'
check 'an action' says broken/test "^MISSING  action 'compact'.*no-such-program"
check 'and not the next one' says broken/test "^ok  *action 'flush'"
check 'a list of members' says broken/test "^MISSING  'members'.*does not list itself"
check 'knobs that fail only together' says combined/test '^MISSING  knobs: a=1 b=1'
check 'a value that starts, and is wrong' says combined/test '^MISSING  knobs: bug=invent: responses'
check 'a delete that does nothing' says idle_delete/test "^MISSING.*responses to 'register' contradict"
check 'a status without a primary' says no_primary/test "^MISSING.*no primary (n1: 'chief')"
check 'a digest without a position' says no_primary/test "^MISSING  'digest' of n1 has no position"
check 'a status without a backup' says no_backup/test "^MISSING.*no backup (n2: 'minion'"
check 'digests that differ' says no_backup/test "^MISSING  'digest' at position 7"
check 'a digest that never changes' says fixed_digest/test "^MISSING  'digest' was 'a'"
check 'a digest that never comes' says absent_digest/test "^MISSING  'status' declares a 'digest'"
check 'and its run does not pass' exits absent_digest/run 2
check 'a slow action is no mistake' exits slow/test 0
check 'and is named while it runs' says slow/test "^waiting  for action 'compact'"
check 'so is a slow setup' says slow_setup/test "n1 runs the command 'setup'"
check 'a role can drop the ports of the top level' exits portless_role/run 0
check "a malformed 'violation' is named" says malformed_violation/run "'violation' must be true or false"

for fault in member-replace partition one-backup backups flsh other-backup; do
    check "plan refuses $fault on one node" exits "plans/$fault" 64
done
check 'a run refuses to replace all members' exits plans/all 64
check 'and says why' says plans/all 'leaves no member'
check 'a majority can be replaced' exits plans/majority 0
check 'a nemesis with other faults runs without backups' exits plans/mixed 0

check 'a fault that changed nothing leaves no dirty run' exits wrong_list/run 4
for file in summary.md report.html; do
    check "$file has the cause" grep -q 'does not list itself' "wrong_list/runs/latest/$file"
done
check 'a mix whose injections all fail is insufficient' exits failing_mix/run 4
check 'and has the error' says failing_mix/run 'no such table'

check "an action's error is in the history" says secret_action/history 'db://u:\*\{13\}@h'
check 'two secrets stay two values, and the generator gets them back' exits secret_values/run 0
check 'no bundle has a secret' not_found -rl Zq7hunter secret_*/runs secret_*/*.out secret_*/*.err
check 'a password may be the name of the system and of a path' exits secret_word/gate 0
check 'a secret hides no crash report' exits secret_forms/run 1
check 'no escaped form of it is left' not_found -rlE "TAIL[AB]|AssertionError" secret_forms/runs
check "and the bundle's JSON stays whole" json_is secret_forms/runs/latest/analysis.json \
    'j["evidence"]["attempts"]["by_function"]'
check 'nothing is left' nothing_left
done_testing
