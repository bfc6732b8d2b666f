#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What daemons and client programs report about themselves, from the node to the
# verdict: logs, Antithesis assertions, exits by design, broken client programs.
# Also runs that did not do what they were asked.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
export ORDEAL_PROVIDER=local
need local-nodes
cd "${work:?}" || exit 99
manifest=runs/latest/manifest.json
run() {
    "${ordeal:?}" run register-control --system "./$1" --nodes 1 --clients 2 --rate 40 --window "$2"
}

"$ordeal" system new kv >out
cp -r kv broken
# As the SDKs do, it truncates its file at the start.
cat >sdk.py <<'END'
import json, os
SDK = open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "w", buffering=1)
def sdk(kind, message, condition, hit=True, must_hit=True):
    SDK.write(json.dumps({"antithesis_assert": {
        "assert_type": kind, "id": message, "message": message, "hit": hit, "must_hit": must_hit,
        "condition": condition, "details": {"term": 7, "pad": "x" * 9000},
        "location": {"file": "log.go", "function": "apply", "begin_line": 3}}}) + "\n")
END
cat sdk.py - >>insert.py <<'END'
def commit():
    return {}[17]
def first_start():
    threading.Thread(target=commit).start()
    time.sleep(0.2)
    print("BUG: digest mismatch\nBUG: known", flush=True)
    sdk("always", "terms only grow", False)
    sdk("always", "never evaluated", False, hit=False)
    sdk("reachability", "never reached", False, hit=False, must_hit=False)
    sdk("sometimes", "a snapshot is sent", False)
    sdk("sometimes", "a restart", False, hit=False)
    while not REGISTERS.values:
        time.sleep(0.1)
    os._exit(3)
import time
if os.path.exists(LOG + ".started"):
    sdk("sometimes", "a restart", True)
else:
    open(LOG + ".started", "w").close()
    threading.Thread(target=first_start).start()
END
sed -i '/^REGISTERS = /r insert.py' kv/server.py
echo 'sdk("reachability", "the client gave up", True, must_hit=False)' | cat sdk.py - broken/client.py >kv/client.py
printf 'fatal: ["^BUG: "]\nignore: [known]\nexits: [3]\n' >>kv/system.yaml
echo 'init: "echo BUG: no daemon wrote this"' >>kv/system.yaml

check_status 'a daemon that lives on has a violation' 1 run kv 2s
cp out told
check 'the first lines name the exception' grep "^why .*fatal_log: n1 logged 'KeyError: 17' at commit (server.py:" told
check 'and quote its stack' grep '^  *| *return {}\[17\]' told
check 'once' test "$(grep -c 'return {}\[17\]' told)" = 1
check 'as the summary, JUnit and the report do' test "$(cd runs/latest && grep -l 'return {}\[17\]' summary.md junit.xml report.html | wc -l)" = 3
check 'each crash has a signature' json_is "$manifest" '
sorted((c["checker"], x["line"], x["frame"]) for c in j["checkers"] for x in c.get("crashes", [])) == [
    ("fatal_log", "BUG: digest mismatch", ""), ("fatal_log", "KeyError: #", "commit (server.py:#)"),
    ("sdk_assertions", "terms only grow", "apply (log.go:#)"),
    ("sdk_assertions", "the client gave up", "apply (log.go:#)")]'
check 'an exit by design is followed by a restart' json_is "$manifest" '
j["sometimes"] == {"a snapshot is sent": False, "a restart": True} and
[c["verdict"] for c in j["checkers"] if c["checker"] in ("unexpected_exit", "availability")] == ["valid"] * 2'
check 'an unmet assertion is listed' grep "1 of 2 sometimes assertions were not met: 'a snapshot is sent'" err
check 'the host is measured' json_is runs/latest/analysis.json 'j["evidence"]["host"]["disk_min_mib"] > 0'

printf 'name: ./broken\ninstall: echo installed\nstart: echo no config; exit 3\n' >exits.yaml
"$ordeal" system test ./exits.yaml --nodes 1 >out 2>&1
check 'the log of a command does not hide that of the daemon' grep 'its log ends: no config' out

# The first twelve reads of a written key have the wrong key.
sed -i 's/return {"value": found}/return {"val" if found and next(COUNT) < 12 else "value": found}/
    s/^import json/import itertools, json\nCOUNT = itertools.count()/' broken/server.py
check_status 'a client program that loses values blames no system' 4 run broken 2s
check 'and is named' grep "^why .*client program failed.*client_nonsense.*must have the key 'value'" out

cat >unfit.yaml <<'END'
id: unfit
workload: {name: reservation_contention, clients: 1}
window: 1s
nemesis: {faults: [{fault: pause, target: n1, at: 2s, duration: 60s}]}
END
check_status 'a plan with a fault that does not fit' 0 "$ordeal" plan ./unfit.yaml
check 'names it' grep "'pause n1' at 2 s is left out: it needs a window of at least 64 s" err
check_status 'its run does not pass' 4 "$ordeal" run ./unfit.yaml
check 'and says why' grep "^why .*'pause n1'" out
check 'which it foretold before it made nodes' sh -c \
    "sed /^provision/q err | grep 'window of 1 s is too short for any fault, so this run cannot pass'"

# Replicas that had no time to converge on a starved host seem to lose writes.
cat >early.jsonl <<'END'
{"ordeal-history":1,"meta":{"scenario":"s","system":"x","model":"pn-counter","eventual":true}}
{"time":1,"type":"invoke","process":0,"f":"add","fields":{"key":0,"value":5}}
{"time":2,"type":"ok","process":0,"f":"add"}
{"time":3000000000,"type":"note","f":"host","fields":{"span_ms":3000,"starved":"11 tasks"}}
{"time":3000000001,"type":"note","f":"converged","fields":{"waited_ns":3000000000,"difference":"n2"}}
{"time":3000000002,"type":"invoke","process":0,"f":"read","fields":{"key":0,"final-read":true}}
{"time":3000000003,"type":"ok","process":0,"f":"read","fields":{"value":0}}
END
check_status 'final reads on a starved host prove nothing' 2 "$ordeal" check early.jsonl
sed -i /starved/d early.jsonl
check_status 'on a calm one they do' 1 "$ordeal" check early.jsonl
done_testing
