#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The crash walk in run, gate and hunt, on a server that keeps a small file beside its log.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# The server replaces the file 'meta' at each start, and needs it whole.
cat >meta.py <<'END'
META = sys.argv[1] + "/meta"
def save_meta(in_place):
    name = META if in_place else META + ".tmp"
    with open(name, "w") as file:
        file.write("[1]")
        file.flush()
        if "unsynced" not in BUGS:
            os.fsync(file.fileno())
    os.rename(name, META)
    os.fsync(os.open(sys.argv[1], os.O_RDONLY))
for _ in range(8 * ("noisy" in BUGS)):
    try:
        raise EOFError
    except EOFError:
        print("WARN a peer has gone\n" + __import__("traceback").format_exc(), flush=True)
if os.path.exists(META) and not os.path.getsize(META):
    try:
        raise EOFError
    except EOFError:
        print("WARN cannot load\n" + __import__("traceback").format_exc(), flush=True)
        os._exit(1)
if os.path.exists(META) and "forgets" in BUGS and os.path.exists(META + ".tmp"):
    wal.truncate(0)
    whole = ""
save_meta("in-place" in BUGS)
__import__("signal").signal(10, lambda *_: save_meta(True))
END
# prepare BUG...
prepare() {
    set_key capabilities '[set]'
    set_key tolerates '[crash, power]'
    set_key env "{BUG: '$*'}"
    sed -i "/^wal.truncate/r $work/meta.py" kv/server.py
}
walk() {
    step run run ./kv --nemesis "crash-points:episodes=$1"
    cp runs/latest/crash-points.json points.json
    cp runs/latest/manifest.json .
}
# hunt STEP ARGUMENT...
hunt() {
    hunt_step=$1
    shift
    step "$hunt_step" hunt ./kv --nemesis crash-points --lanes 1 --seed 1 --format json "$@"
}
# hunt_until_survived STEP: a hunt whose budget ends once it has survived a crash point.
hunt_until_survived() {
    stop_when survived_more hunt ./kv --nemesis crash-points --lanes 1 --seed 1 --budget 5m
    step "$1" hunt --resume last --budget 1s --format json
}
survived_more() {
    json_is "$(grep -l '"state": *"running"' runs/hunts/*-*/hunt.json)" \
        'j["crash_points"]["survived"] > j["crash_points"]["earlier"] and j["faults"]'
}

# ---- the cases ----

correct() {
    prepare
    walk restart+power-loss
}
in_place() {
    prepare in-place
    walk restart
}
# Its routine exceptions are of the same type as the fatal one.
noisy() {
    prepare in-place noisy
    walk restart
}
forgets() {
    prepare forgets
    walk restart
}
# The client takes a lost response for a failure. Only a crash after the commit shows that.
unanswered() {
    prepare
    sed -i 's/"unknown", "error": "closed"/"fail", "error": "closed", "again": False/' kv/client.py
    walk restart
}

# At each compaction the server deletes its snapshot, and only then renames the new one.
snapshot() {
    set_key capabilities '[register]'
    cat >insert.py <<'END'
SNAPSHOT = sys.argv[1] + "/snapshot"
if os.path.exists(SNAPSHOT):
    values.update(json.load(open(SNAPSHOT)))
def compact():
    with open(SNAPSHOT + ".tmp", "w") as file:
        json.dump(list(values.items()), file)
        file.flush()
        os.fsync(file.fileno())
    if os.path.exists(SNAPSHOT):
        os.unlink(SNAPSHOT)
    os.rename(SNAPSHOT + ".tmp", SNAPSHOT)
    os.fsync(os.open(sys.argv[1], os.O_RDONLY))
    wal.truncate(0)
END
    sed -i '/^wal.truncate/r insert.py' kv/server.py
    sed -i '/^def serve/a \    if os.path.getsize(PATH) > 6000: compact()' kv/server.py
    walk roll-over
}
first_start() {
    prepare in-place
    walk first-start
}
# Only the action writes its file in place.
action() {
    prepare
    set_key actions '{rewrite: pkill -USR1 -x python3}'
    walk action-rewrite
}
# The action's create, write and fsync come before its rename.
renames() {
    prepare
    sed -i 's/save_meta(True)/save_meta(False)/' kv/server.py
    set_key actions '{rewrite: pkill -USR1 -x python3}'
    walk action-rewrite
}
# The episode's fault comes late, as on a busy host, and new crash points keep coming.
late() {
    sed -i '/^def serve/a \    open(PATH + chr(97 + int(time.time()) % 26), "a").close()' kv/server.py
    cat >late.yaml <<'END'
id: late
system: ./kv
workload: {name: set, clients: 1, rate: 40}
window: 2m
nemesis:
  start_after: 0s
  max_concurrent: 4
  optional: true
  budget: {nodes_down: all}
  faults:
    - {fault: pause, duration: 10ms, on: {episode: late, after: 5s}}
    - fault: kill
      target: event
      duration: 10ms
      on: {crash_point: '*', operation: create, cooldown: 3s, limit: 3}
END
    step run run late.yaml
}
# The shrinker repeats a crash point in this way. No rare operation precedes this one.
revisited() {
    cat >again.yaml <<'END'
id: again
system: ./kv
workload: {name: set, clients: 1, rate: 40}
window: 2m
nemesis:
  start_after: 0s
  max_concurrent: 4
  optional: true
  budget: {nodes_down: all}
  faults:
    - fault: kill
      target: event
      duration: 10ms
      on: {crash_point: 'serving: fsync db/wal', not: after, revisit: true, limit: 3}
    - {fault: end-window, on: {fault: kill, step: proved_healed, nth: 3}}
END
    step run run again.yaml
}
continued() {
    prepare
    hunt_until_survived first
    hunt_until_survived second
}
hunted() {
    prepare in-place
    hunt hunt --budget 5m --max-findings 1 --no-shrink
}
planned() {
    prepare
    step nightly plan nightly --system ./kv --provider local
    step ci plan ci --system ./kv --provider local
    step unknown run ./kv --nemesis crash-points:episodes=election
    step mixed run ./kv --nemesis crash-points,kill
    step machines run ./kv --nemesis crash-points --provider libvirt
    set_key capabilities '[register]'
    step registers plan nightly --system ./kv --provider local --write registers.yaml
    set_key tolerates '[pause]'
    step intolerant run ./kv --nemesis crash-points
}
# The server may have one node or several, but does not start with five.
sizes() {
    prepare
    sed -i '/^nodes:/d' kv/system.yaml
    set_key capabilities '[unique_ids]'
    set_key start 'test {node_count} != 5 && exec python3 -S /data/opt/server.py {data} {node}'
    sed -i 's/{"value": counts\[f\] .*/{"value": counts[f] * 10 + int(sys.argv[2][1])}/' kv/server.py
    stop_when has_second_size hunt ./kv --nemesis none --lanes 3 --budget 8m --format json \
        >hunt.out 2>hunt.err
}
has_second_size() {
    json_is runs/hunts/*-*/hunt.json '"5" in j["sizes"]'
}

for case in unanswered continued correct snapshot in_place first_start noisy action forgets hunted late \
    revisited planned renames; do
    start $case
done
wait
if [ -n "${ORDEAL_NIGHTLY-}" ]; then
    start sizes
    wait
    check 'a hunt finds out which sizes start' json_is sizes/hunt.out \
        'j["sizes"]["1"] and not j["sizes"]["5"] and not j["findings"]'
fi

# ---- the points ----

# results CASE: prints the distinct results of its crash points. Only an episode is repeated,
# so a call outside one may never come again for the point after it.
results() {
    json "$1/points.json" '" ".join(sorted({p.get("result", "none") for n, p in j["points"].items()
        if not (n.startswith("serving: fsync") and p.get("result", "partial") == "partial")}))'
}
# has_failed CASE TEXT: exactly one point has failed, and its name starts with the text.
has_failed() {
    json_is "$1/points.json" \
        "[n.startswith('$2') for n, p in j['points'].items() if p.get('result') == 'failed'] == [True]"
}

check 'a correct server passes' exits correct/run 0
check 'and survives each point' [ "$(results correct)" = survived ]
check 'the run says how many' grep -w "$(json correct/points.json \
    '"%d of %d" % (sum(p.get("result") == "survived" for p in j["points"].values()), len(j["points"]))') crash points survived" correct/run.out
check 'each episode has its own points' json_is correct/points.json \
    'set(j["episodes"].values()) == {"finished"} and
        {e + ": rename db/meta.tmp after create db/meta.tmp" for e in j["episodes"]} <= set(j["points"])'
check 'both kills and power cuts hit them' json_is correct/points.json \
    '{p["fault"] for p in j["points"].values() if "node" in p} == {"kill", "power-cut"}'

check 'registers have keys that no overwrite repairs' grep frozen_keys planned/registers.yaml
check 'a file that is written in place is a violation' exits in_place/run 1
check 'the walk names its crash point' has_failed in_place 'restart: write db/meta after'
check 'and ends there, without finishing its episode' json_is in_place/manifest.json \
    'any(n.startswith("the crash walk is incomplete") for n in j["notes"])'
check 'an exit has its reason after many routine exceptions' json_is noisy/manifest.json \
    '"EOFError" in j["findings"][0]["signature"]'
check 'writes that a recovery loses are a violation' exits forgets/run 1
check 'and then no point is survived' [ "$(results forgets)" = undecided ]
check 'so is a lost snapshot, although most keys are overwritten' json_is snapshot/manifest.json \
    '"linearizable" in [f["checker"] for f in j["findings"]]'
check 'a crash between commit and reply shows a false failure' exits unanswered/run 1
check 'it is a point of its own' json_is unanswered/points.json \
    'any(n.startswith("restart: fsync db/wal (done)") and "node" in p for n, p in j["points"].items())'
check 'the first start can be walked' has_failed first_start 'first-start: write db/meta'
check 'so can an action' has_failed action 'action-rewrite: write db/meta'
check 'the rename of an action gets the first crash' python3 -c '
import json
causes = [step.get("cause", "") for step in map(json.loads, open("renames/runs/latest/faults.jsonl"))]
calls = [cause.split()[1] for cause in causes if cause.startswith("action-rewrite: ")]
assert calls[0] == "rename" and "write" in calls, calls'
check 'no crash races with the first fault of an episode' python3 -c '
import json
steps = [(step["fault"], step["stage"]) for step in map(json.loads, open("late/runs/latest/faults.jsonl"))]
waiting = steps[steps.index(("pause", "triggered")):steps.index(("pause", "journalled"))]
assert ("kill", "triggered") not in waiting, steps'
check 'a routine point can be revisited' \
    [ "$(grep -c '"kill","stage":"injected"' revisited/runs/latest/faults.jsonl)" = 3 ]

check 'a hunt finds the file that is written in place' exits hunted/hunt 1
check 'and lists the point' json_is hunted/hunt.out \
    '["write db/meta" in name for name in j["crash_points"]["failed"]] == [True]'
check 'a hunt of a correct server passes' exits continued/first 0
check 'the next one goes on from there' python3 -c '
import json
first, second = (json.load(open(f"continued/{name}.out"))["crash_points"] for name in ("first", "second"))
assert second["earlier"] > 0 or second["round"] > first["round"], (first, second)
assert second["survived"] >= first["survived"] > 0, (first, second)'

check 'the nightly has a walk' grep crash-points planned/nightly.out
check 'the suite for each change has a short one' sh -c 'grep -q short-walk planned/ci.out && ! grep crash-points planned/ci.out'
check 'an impossible situation is refused' grep "no situation 'election'.*there are: .*restart" planned/unknown.err
check 'so are other faults' grep 'brings its own faults' planned/mixed.err
check 'and virtual machines' grep 'needs local nodes' planned/machines.err
check 'and a system that tolerates no crash' grep 'neither crash nor power' planned/intolerant.err
check 'nothing is left' nothing_left
done_testing
