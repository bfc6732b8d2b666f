#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A run tests the checkout and the faults that were meant, or says what it left out.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the cases ----

# Each checkout but the first has a system that cannot be loaded, and names it in the error.
other_checkout() {
    mkdir -p "$1/tests/deep" "$1/kv"
    echo "[$1]" >"$1/kv/system.yaml"
}
copies() {
    set_key capabilities '[set]'
    set_key env '{BUG: lose}'
    mkdir first
    mv kv first/
    other_checkout second
    other_checkout first/worktree
    other_checkout clone
    mkdir -p third/.git clone/.git
    cd first || return
    seeded ../hunt hunt ./kv --lanes 1 --nemesis none --max-findings 1 --no-shrink -o ../outside
    seeded ../run run ./kv --nemesis none --time 1s --clients 1 --rate 61
    cp runs/latest/summary.md ..
    cp -RL runs/latest ../second/adhoc
    if [ -n "${ORDEAL_NIGHTLY-}" ]; then
        step ../shrink shrink runs/latest --lanes 1
        cp runs/shrinks/*-*/shrunk.yaml ../second/tests/
    fi
    seeded ../option run set-control --system ./kv --provider local --time 1s
    cp -RL runs/latest ../second/option
    step ../write plan ci --system "$PWD/kv" --write suite.yaml
    cp suite.yaml ../second/tests/
    for place in ../second ../second/kv ../second/tests/deep ../third worktree; do
        cp ../outside/hunts/*-*/finding-1/scenario.yaml "$place"/
    done
    printf '%s\n' '{id: own, system: ./kv, provider: local, workload: set}' >../second/own.yaml
    sed "s|\./kv|'$PWD/kv'|" ../second/own.yaml >../second/absolute.yaml
}
# The working directory is the system's own, or its parent.
within() {
    mkdir .git db tests
    mv kv db/
    env -C db "$ordeal" plan ./kv ci --write ../tests/parent.yaml
    cd db/kv || return
    "$ordeal" plan "$PWD" ci --write ../../tests/absolute.yaml
    "$ordeal" plan . ci --write ../../tests/dot.yaml
}
two_workloads() {
    [ -n "${ORDEAL_NIGHTLY-}" ] || return 0
    set_key capabilities '[register, set]'
    set_key tolerates '[crash]'
    seeded run run ./kv
}
no_fuse() {
    set_key capabilities '[set]'
    set_key tolerates '[crash, power]'
    printf '%s\n' '#!/bin/sh' "exec unshare -rm sh -c \
        'mount --bind /dev/null /dev/fuse 2>/dev/null; exec \"\$@\"' sh '$ordeal' \"\$@\"" >without
    chmod +x without
    ordeal=./without
    step doctor doctor --provider local
    seeded run run ./kv --time 6s
    cp runs/latest/manifest.json .
    set_key tolerates '[pause, power]'
    seeded paused run ./kv --time 6s
    cp runs/latest/summary.md .
    set_key tolerates '[crash]'
    seeded narrowed run ./kv --time 6s
    set_key tolerates '[crash, power]'
    [ -n "${ORDEAL_NIGHTLY-}" ] || return
    for faults in default crash; do
        stop_when has_tested_a_fault hunt ./kv --lanes 1 --seed 1 --nemesis "$faults" -o "$faults"
        step "$faults" hunt --resume last --budget 1s -o "$faults"
    done
}
has_tested_a_fault() {
    json_is "$faults"/hunts/*-*/hunt.json 'j["faults"] and j["trials"].get("passed")'
}
slow() {
    set_key recovery_s 45
    set_key start 'test ! -e {data}/wal || sleep 8; exec python3 -S /data/opt/server.py {data}'
    cat >fixed.yaml <<'END'
id: slow
system: ./kv
provider: local
workload: {name: set, clients: 1, rate: 20}
window: 8s
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: kill, at: 1s, duration: 100ms}, {fault: pause, at: 5s, duration: 100ms}]
evidence: {faults: 2}
END
    sed '$a await_restarts: true' fixed.yaml >awaits.yaml
    seeded no_status run awaits.yaml
    set_key status true
    sed -i '/^def serve/a \    if request["f"] == "status": return {"outcome": "ok", "result": {"role": "primary"}}' kv/server.py
    seeded fixed run fixed.yaml
    seeded awaits run awaits.yaml
}
# The only crash comes before an fsync. The pattern matches one point, since the restarted
# server reaches others if it is faster than the end of the window.
one_outcome() {
    set_key recovery_s 45
    cat >walk.yaml <<'END'
id: walk
system: ./kv
provider: local
workload: {name: set, clients: 2, rate: 80}
window: 1m
nemesis:
  start_after: 0s
  optional: true
  budget: {nodes_down: all}
  faults:
    - fault: kill
      target: event
      duration: 1ms
      on: {crash_point: 'serving: fsync db/wal (multi-sector)', not: after, operation: fsync}
    - {fault: kill, target: event, duration: 1ms, on: {crash_point: never, operation: fsync, when: after}}
    - {fault: end-window, on: {fault: kill, step: proved_healed}}
END
    seeded run run walk.yaml
    sed "s/crash_point: never/crash_point: '*', nth: 1000/" walk.yaml >short.yaml
    seeded short run short.yaml
}
known() {
    set_key env '{BUG: lose}'
    row none set 1s
    gate --known "$ORDEAL_SRCDIR/systems/valkey-cluster/known.yaml"
    sed -i '/^  /d' rows.yaml
    row crash set 4s kill
    set_key env '{BUG: ""}'
    set_key start 'rm -f {data}/wal; exec python3 -S /data/opt/server.py {data}'
    step killed gate ./rows.yaml --system ./kv --known "$ORDEAL_SRCDIR/systems/valkey-cluster/known.yaml"
    set_key start "awk '{print \$NF}'"
    step brace plan ./kv
}

for case in two_workloads no_fuse copies within slow known one_outcome; do
    start $case
done
wait

# ---- the points ----

# says PATTERN COMMAND...: runs it in the first checkout.
says() {
    pattern=$1
    shift
    env -C copies/first ORDEAL="$ordeal" "$@" >said 2>&1
    cat said
    grep -q "$pattern" said
}
for file in scenario kv/scenario tests/deep/scenario ${ORDEAL_NIGHTLY:+tests/shrunk} tests/suite option/scenario; do
    check "$file.yaml in a second checkout tests that one" \
        says 'second/.*kv/system.yaml: a system is a map' "$ordeal" plan "../second/$file.yaml"
done
for bundle in adhoc option; do
    check "so does $bundle/repro.sh" says 'second/kv/system.yaml' "../second/$bundle/repro.sh"
done
check "a download outside git tests the user's git checkout" says 'clone/kv/system.yaml' \
    env -C ../clone/tests ../../second/adhoc/repro.sh
check 'a run names the system that its scenario has found' grep "^system  /.*/slow/kv/system.yaml" slow/fixed.err
echo 'name: [kv' >copies/first/broken.yaml
check 'a syntax error in a system before a suite is named' says 'broken.yaml.*[12]' "$ordeal" plan ./broken.yaml ci
check 'the nearest checkout wins' says 'worktree/kv/system.yaml' "$ordeal" plan worktree/scenario.yaml
check 'a checkout without the system is refused' says "no 'kv' in the directory of this file" \
    "$ordeal" plan ../third/scenario.yaml
check 'an output directory outside the checkout works from anywhere' \
    env -C / "$ordeal" plan "$work"/copies/outside/hunts/*-*/finding-1/scenario.yaml
check './kv stays relative to the working directory' says '^own: ' "$ordeal" plan ../second/own.yaml
check 'an absolute path stays, with a warning' says 'tests .*first/kv, not .*second/kv' \
    "$ordeal" plan ../second/absolute.yaml
for file in parent absolute dot; do
    check "$file.yaml names the system within its checkout" \
        grep -Fx 'system: .../db/kv' "within/tests/$file.yaml"
done
check "a bundle's scenario has the clients and the rate" json_is copies/second/adhoc/scenario.yaml \
    '(j["workload"]["clients"], j["workload"]["rate"]) == (1, 61)'
for file in known/runs/gates/*-*/row-001.yaml; do
    check "a gate's row names its target" json_is "$file" \
        '(j["system"], j["provider"]) == (".../kv", {"name": "local"})'
done
check 'the doctor names the version of Python' grep '^ok  *python .* is 3\.[0-9]' no_fuse/doctor.out

check 'without FUSE a run is insufficient' exits no_fuse/run 4
check 'and says why' grep 'insufficient: not tested: power.*fix: ' no_fuse/run.out
check 'unless its system promises no power cuts' exits no_fuse/narrowed 0
check 'and names the fault that it left out' grep 'power-cut was not tested.*fix: ' no_fuse/run.out
check 'also as data' json_is no_fuse/manifest.json '[f["class"] for f in j["untested_faults"]] == ["power", "aimed"]'
check 'durability gets the same remedy' grep '^- durability.*fix this host' no_fuse/summary.md
if [ -n "${ORDEAL_NIGHTLY-}" ]; then
    check 'a run without options passes' exits two_workloads/run 0
    check 'after each workload' ls two_workloads/runs/faulty-register-standard two_workloads/runs/faulty-set-standard
    check 'a hunt is insufficient' exits no_fuse/default 4
    check 'and says why' grep 'not tested: power.*fix: ' no_fuse/default.out
    check 'unless --nemesis leaves the class out' exits no_fuse/crash 0
fi
check 'the doctor warns' sh -c 'grep "^WARN power" no_fuse/doctor.out && ! grep everything no_fuse/doctor.out'
check 'and keeps its status' exits no_fuse/doctor 0

check 'a slow restart uses up a fixed window' exits slow/fixed 4
check 'the verdict advises a longer one' grep 'slow restarts.*try --time [0-9]*s' slow/fixed.out
check 'a plan that awaits restarts passes' exits slow/awaits 0
check 'without a status it awaits the port' grep 'slow restarts extended the window' slow/no_status.err

name='a crash point with one outcome has not survived'
if have "$name" fuse; then
    check "$name" grep ' 0 of 1 crash points survived; 1 with one outcome' one_outcome/run.out
    check 'unvisited points are not tested' grep '^not tested: [1-9].* crash points' one_outcome/short.out
fi

check "Valkey's known findings accept no loss without a fault" exits known/gate 1
check 'but one after any of their faults' grep '^known .*set-full: lost' known/killed.out
check 'a summary is named after its anomaly' grep '^# violation: lost write in faulty' copies/summary.md
check 'a refused brace points to its escape' grep -F '{{' known/brace.err
check 'nothing is left' nothing_left
done_testing
