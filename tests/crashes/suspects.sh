#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What a system shows is kept: suspects in run, gate and hunt, crashes that a log line
# must not excuse, nodes that do not come back, and errors that a client forbids.
# shellcheck disable=SC2119
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# at_start CODE, in_serve CODE: adds Python to the server.  RESTARTED is set in both.
at_start() {
    printf '%s\n' "$@" >insert.py
    sed -i '/^wal.truncate/r insert.py' kv/server.py
}
in_serve() {
    printf '    %s\n' "$@" >insert.py
    sed -i '/^def serve/r insert.py' kv/server.py
}
prepare() {
    set_key capabilities '[register]'
    sed -i '/^values, lists/a RESTARTED = os.path.exists(PATH)' kv/server.py
}
# run_killed STEP ARGUMENT...
run_killed() {
    run_step=$1
    shift
    cat >killed.yaml <<'END'
id: killed
system: ./kv
window: 4s
workload: {name: register, clients: 1, rate: 30}
nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, at: 1s, duration: 200ms}]}
END
    step "$run_step" run ./killed.yaml "$@"
}
# One error is routine, and two come only after the fault, which has not touched the new process.
noisy() {
    prepare
    at_start 'print("ERROR no configuration file", flush=True)' \
        'if RESTARTED:' \
        '    print("ERROR index has 17 entries, the log has 19", flush=True)' \
        '    print("ERROR index has 18 entries, the log has 21", flush=True)'
    in_serve 'if RESTARTED and "told" not in counts:' '    counts["told"] = 1' \
        '    return {"outcome": "fail", "error": "no such table"}'
}

# ---- the cases ----

in_run() {
    noisy
    run_killed run
    cp runs/latest/manifest.json runs/latest/summary.md runs/latest/report.html .
    run_killed strict --strict
    printf '%s\n' '- {signature: "logged error: *index has*", link: issue-1}' \
        '- {signature: "client error: no such table", link: issue-2}' >kv/known-findings.yaml
    run_killed known --strict
}
in_gate() {
    noisy
    row crash register 4s kill
    gate
    cp runs/gates/*/gate.json lenient.json
    step strict gate --resume runs/gates/*/ --strict
    echo '- {signature: "* error: *", link: issue-1}' >kv/known-findings.yaml
    step known gate --resume runs/gates/*/
}
in_hunt() {
    noisy
    step hunt hunt ./kv --nemesis kill --seed 1 --lanes 2 --budget 45s
}
# The limit of inotify's watches is reported as ENOSPC.
no_space() {
    prepare
    in_serve 'if counts.get("write", 0) == 3 and not RESTARTED:' \
        '    print("inotify_add_watch: No space left on device", flush=True)' \
        '    os.kill(os.getpid(), 11)'
    row none register 2s
    gate
}
# A write fails for want of space, but only in the first attempt.
excused() {
    prepare
    touch full
    sed -i "s|^    request = {|    asked['args'].update(full=__import__('os').path.exists('$PWD/full'))\n&|" kv/client.py
    sed -i "/^        return {\"outcome\": \"unknown\"/i\\        __import__('pathlib').Path('$PWD/full').unlink(True)" kv/client.py
    in_serve 'if request["full"] and counts.get("write", 0) > 5:' \
        '    print("write failed: No space left on device", flush=True)' '    os._exit(3)'
    row none register 3s
    gate
}
no_reads() {
    prepare
    in_serve 'if RESTARTED and request["f"] == "read":' \
        '    return {"outcome": "fail", "error": "index_missing"}'
    run_killed run
}
# It needs longer than the rest of the window, but less than its recovery_s.
late_reads() {
    prepare
    set_key recovery_s 30
    at_start 'STARTED = time.monotonic()'
    in_serve 'if RESTARTED and request["f"] == "read" and time.monotonic() < STARTED + 5:' \
        '    return {"outcome": "fail", "error": "loading"}'
    run_killed run
}
forbidden() {
    prepare
    in_serve 'if counts.get("write") == 5 and "told" not in counts:' '    counts["told"] = 1' \
        '    return {"outcome": "fail", "error": "no such table", "violation": True}'
    step run run ./kv --clients 1 --nemesis none --time 2s
}
# Its signature has a '*' and a character that YAML forbids.
odd_signature() {
    prepare
    at_start 'print("BUG: a*b \ufffe" if "other" not in BUGS else "BUG: axb \ufffe", flush=True)'
    row none register 1s
    gate
    grep '^- {signature' gate.out >kv/known-findings.yaml
    step known gate --resume runs/gates/*/
    set_key env '{BUG: other}'
    step other gate ./rows.yaml --system ./kv
}

for case in in_hunt in_run late_reads in_gate no_space excused no_reads \
    forbidden odd_signature; do
    start $case
done
wait

# ---- the points ----

# suspects FILE: exactly the two errors that came only after the fault, the rarer one first.
suspects() {
    json "$1" 'j["suspects"]'
    json_is "$1" 'sorted(s["kind"] for s in j["suspects"]) == ["client", "error"] and
        j["suspects"][0]["count"] < j["suspects"][1]["count"] and
        j["suspects"][0]["signature"] == "client error: no such table" and
        "index has" in j["suspects"][1]["signature"]'
}
# have_bundles CASE FILE
have_bundles() {
    (cd "$1" && json_is "$2" 'all(s["signature"] in open(s["bundle"] + "/manifest.json").read()
        for s in j["suspects"])')
}

check 'a run with suspects passes' exits in_run/run 0
check 'they are grouped, counted and ranked' suspects in_run/manifest.json
for file in run.out summary.md report.html; do
    check "$file shows them" grep 'logged error: .*index has' in_run/$file
done
check 'with --strict it fails' exits in_run/strict 1
check 'unless they are known' exits in_run/known 0
check 'then they are not printed' sh -c '! grep ^suspect in_run/known.out'

check 'a gate with suspects passes' exits in_gate/gate 0
check 'it lists them' suspects in_gate/lenient.json
check 'each with a bundle' have_bundles in_gate lenient.json
check 'and counts them in its last line' sh -c 'tail -n 1 in_gate/gate.out | grep "2 suspects"'
check 'with --strict it fails' exits in_gate/strict 1
check 'unless they are known' exits in_gate/known 0

cp in_hunt/runs/hunts/*/hunt.json in_hunt
check 'a hunt with suspects passes' exits in_hunt/hunt 0
check 'it lists them' suspects in_hunt/hunt.json
check 'each with a bundle' have_bundles in_hunt hunt.json
check 'and counts the errors of its clients' grep '^errors .*no such table [1-9]' in_hunt/hunt.out

check 'ENOSPC in a log does not excuse SIGSEGV' exits no_space/gate 1
check 'a gate whose excused finding does not recur passes' exits excused/gate 0
check 'it ran the row three more times with the same seed' json_is excused/runs/gates/*/gate.json \
    '[(a["status"], a["seed"]) for a in j["rows"][0]["attempts"]] ==
        [(s, j["rows"][0]["attempts"][0]["seed"]) for s in ["infra"] + 3 * ["passed"]]'
check 'and shows the finding as a suspect' grep '^suspect  *excused: unexpected_exit' excused/gate.out

check 'a node that never serves reads again is a violation' exits no_reads/run 1
check 'of availability' json_is no_reads/runs/latest/manifest.json \
    '[f["signature"] for f in j["findings"]] == ["availability: no-reads"]'
check 'with its error' grep index_missing no_reads/run.out
check 'and the key that gives it more time' grep "^hint .*recovery_s" no_reads/run.out
check 'one that serves them within recovery_s passes' exits late_reads/run 0

check 'an error that the client forbids is a violation' exits forbidden/run 1
check 'named after the error' json_is forbidden/runs/latest/manifest.json \
    '[f["signature"] for f in j["findings"]] == ["forbidden_error: no such table"]'

check 'a gate finds an odd log line' exits odd_signature/gate 1
check 'the line that it suggests makes it known' exits odd_signature/known 0
check "and its '*' matches nothing else" exits odd_signature/other 1
check 'nothing is left' nothing_left
done_testing
