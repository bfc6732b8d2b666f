#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A state sweep finds the bugs of runs that pass, and blames no system for what it does not promise.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
echo '{id: short, window: 1s, workload: {name: register, clients: 1, rate: 30, keys: 1}}' >short.yaml

# record SED-SCRIPT: records a correct server after this change to its code and description.
record() {
    rm -rf kv
    cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/home/faulty" kv
    sed -i -e /^recovery_s/d -e "$1" kv/server.py kv/system.yaml
    "${ordeal:?}" run ./short.yaml --system ./kv --record-disks --quiet --seed "$ORDEAL_SEED"
}
# shellcheck disable=SC2317 # check calls it
sweep() { "$ordeal" crash-states --sweep "$@"; }
has_swept() { json_is swept/hunts/*-*/hunt.json 'j["crash_states"]["tally"]["checked"] > 0'; }

cat >meta.py <<'END'
if os.path.exists(PATH + ".meta") and not os.path.getsize(PATH + ".meta"):
    raise EOFError("empty metadata")
with open(PATH + ".meta", "w") as meta:
    meta.write("1")
END
check 'a server that rewrites a file in place at each start passes' record '/^wal = open/r meta.py'
check_status 'a sweep finds the bug' 1 sweep
cp out found
check 'by a crash of a recovery' grep 'does not serve.*in its recovery, kill after truncate db/wal.meta' found
check 'its bundle has the finding' json_is "$ORDEAL_OUTPUT/latest/manifest.json" \
    'j["status"] == "violation" and any("empty metadata" in f["signature"] for f in j["findings"])'
"$ordeal" history cat "$ORDEAL_OUTPUT/latest" | grep ' phase ' >phases
check 'a history in order' env LC_ALL=C sort -c -s -n phases
check 'and the state' test -s "$ORDEAL_OUTPUT/latest/state/data.tar.gz"
check 'whose scenario repeats it' grep state/scenario.yaml "$ORDEAL_OUTPUT/latest/repro.sh"
rm -r "$ORDEAL_OUTPUT/latest/state"
check_status 'repro.sh without the state' 3 "$ORDEAL_OUTPUT/latest/repro.sh"
check 'says what to do' grep 'Sweep again' err
check 'a bug report without the state' "$ordeal" report --issue --output issue
check 'says that it lacks the crash' grep 'crash state was not saved' issue.md

check 'a server that never flushes passes' record '/os.fsync(wal/d'
check 'also a sweep, if it tolerates no power cut' sweep -n 3
check 'the same with that promise, and a file name that is not UTF-8' \
    record '/os.fsync(wal/d; /^tolerates/d; s/^BUGS, PATH = .*/& + "\\udce9"/'
check_status 'loses writes, even if no bundle can be written' 1 sweep --output short.yaml/runs
check_status 'and with a bundle' 1 sweep --format json
check 'in a power cut' grep 'violation.*power cut (drop).*"bundle"' out

echo '{id: short, window: 1s, workload: {name: set, clients: 1, rate: 30, keys: 1}}' >short.yaml
check 'a server that flushes each write only before the next passes' record '/^tolerates/d
    /os.fsync(wal/d; s/wal.write(/os.fsync(wal.fileno()); &/
    s/found = lists.get(key, ..)/found = list(set(map(str, lists.get(key, []))))/'
check_status 'and loses the last one' 1 sweep
state=$(realpath "$ORDEAL_OUTPUT/latest/state")
check_status 'the script knows a set of strings in any order' 1 sh "$state/restart.sh"
check_status 'the scenario crashes after the acknowledgement' 1 \
    "$ordeal" run "$state/scenario.yaml" --stop-on-violation --quiet --seed "$ORDEAL_SEED"
for file in README.txt scenario.yaml; do
    check "$file says how to test a fix" grep -z 'unfixed build.*operation is gone' "$state/$file"
done
sed -i 's/\*\*asked."args".}/"key": -1}/' kv/client.py
check_status 'another wrong result is unclear' 2 sh "$state/restart.sh"
check 'and is named so' grep 'may be wrong too' out

export TOKEN='a long secret'
check 'a server that stores a secret passes' record 's/^nodes:.*/&\nenv: {KEY: {secret: TOKEN}}/
    s/^wal = open/open(PATH + ".key", "w").write(os.environ["KEY"]); &/'
sweep -n 1 2>refusal
check 'a sweep names the secret as its obstacle' grep 'wrote a secret' refusal

check 'a server that buffers its writes passes' record '/wal.flush/d'
check_status 'and loses them in a plain kill' 1 sweep
check 'of a live cluster' grep '^violation *kill-all' out

check 'a server with its data outside /data passes' record 's|{data}|/tmp|'
check_status 'and has no finding' 3 sweep
check 'since the control fails too' grep 'even on undamaged disks' err
check_status 'a sweep has no fixed moment' 64 sweep --at 1s

if [ -n "${ORDEAL_NIGHTLY-}" ]; then
    cat >repair.py <<'END'
if os.path.exists(PATH + ".repair"):
    raise EOFError("unfinished repair")
if os.path.exists(PATH + ".starting"):
    open(PATH + ".repair", "w").close()
    os.unlink(PATH + ".repair")
open(PATH + ".starting", "w").close()
os.unlink(PATH + ".starting")
END
    record '/^wal = open/r repair.py' >/dev/null 2>&1
    check_status 'a sweep crashes a restart and then its recovery' 1 sweep
    check 'and names both crashes' grep 'create db/wal.starting; in its recovery, .*db/wal.repair' out
    check_status 'and its scenario repeats them' 1 \
        "$ordeal" run "$ORDEAL_OUTPUT/latest/state/scenario.yaml" --stop-on-violation --quiet
    record '/^tolerates/d; s/^whole = .*/whole = wal.read().removesuffix("\\n")/' >/dev/null 2>&1
    check_status 'a sweep finds a server that cannot read a torn record' 1 sweep
    check 'and its scenario waits for a write that can tear' \
        grep multi_sector "$ORDEAL_OUTPUT/latest/state/scenario.yaml"
    record '/^tolerates/d; /os.fsync(wal/d
        s/^def serve.*/&\n    if whole: return {"outcome": "unknown"}/' >/dev/null 2>&1
    check_status 'a loss is no finding while its control answers no read' 3 sweep
    check 'and the sweep says so' grep 'control.*is undecided' err
    record '/^wal = open/r meta.py' >/dev/null 2>&1
    check_status 'a hunt finds the file that is rewritten' 1 "$ordeal" hunt ./kv --lanes 1 \
        --workload register --time 5m --max-findings 1 --format json
    check 'and saves the state' json_is out '"script" in j["findings"][0]["state"]'
    check 'and keeps no recording' test -z "$(find "$ORDEAL_OUTPUT/hunts" -name disk.log)"
    record /^tolerates/d >/dev/null 2>&1
    "$ordeal" hunt ./kv --lanes 1 --workload register --nemesis power-cut --output swept --quiet >out &
    hunt=$!
    while kill -0 $hunt && ! has_swept >/dev/null 2>&1; do sleep 2; done
    kill $hunt
    wait $hunt
    check 'a hunt sweeps the states of its recordings' has_swept
fi
check 'nothing is left' nothing_left
done_testing
