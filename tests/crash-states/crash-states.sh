#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Every disk that a power cut may leave at one moment of a run is started from.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest

need_local_nodes
need fuse
short() {
    "$ordeal" run reservation_contention-control --window 4s --quiet --seed "$ORDEAL_SEED" "$@"
}

"$ordeal" doctor --provider local >"$work/doctor"
check 'the doctor offers power cuts' grep 'loses what was not flushed' "$work/doctor"
check 'a run without logs of its disks' short
check_status 'has none to start from' 64 "$ordeal" crash-states "$bundle"
check 'why' grep -e '--record-disks' "$work/err"
check 'a run with them' short --record-disks
check 'the honest replica recovers' "$ordeal" crash-states "$bundle" -n 6
mid_load=$(json "$bundle/manifest.json" \
    'next(p["start_ns"] + p["duration_ns"] // 2 for p in j["phases"] if p["phase"] == "load") // 10**6')
check 'also when one node loses power earlier' \
    "$ordeal" crash-states "$bundle" -n 4 --node n2 --at "${mid_load}ms"
check 'one that acknowledges before it flushes' short --record-disks --bug no-fsync
check_status 'does not' 1 "$ordeal" crash-states "$bundle"
check 'and loses what was acknowledged' grep -E 'violation|does not serve' "$work/out"
sed 's/^/# /' "$work/out"
check 'writes that change something' \
    "$ordeal" run block_register-control --window 4s --clients 20 --quiet --record-disks \
    --seed "$ORDEAL_SEED"
check 'the honest replica recovers before each flush' \
    "$ordeal" crash-states "$bundle" --moments 4 --first 3 -n 1

# This server keeps its register in a page without a checksum, as the difference of two sectors.
# Each write changes both, so each torn write gives a value that nobody wrote.
recorded=$ORDEAL_SRCDIR/tests/released/9d9eafcd/home
cp -R --no-preserve=mode "$recorded/faulty" "$work/kv"
cat >"$work/page.py" <<'END'
page = os.open(sys.argv[1] + "/page", os.O_RDWR | os.O_CREAT)
if sectors := os.read(page, 1024).split():
    values[0] = int(sectors[0]) - int(sectors[-1])
def serve(request):
    result = apply(**request)
    if request["f"] != "read" and 0 in values:
        salt = time.monotonic_ns()
        os.pwrite(page, b"%512d%512d" % (values[0] + salt, salt), 0)
        os.fsync(page)
    return {"outcome": "ok", "result": result}
END
sed -i "/^wal = open/r $work/page.py" "$work/kv/server.py"
echo '{id: page, window: 1s, workload: {name: register, clients: 1, rate: 20, keys: 1}}' >"$work/page.yaml"
check 'a page without a checksum' \
    "$ordeal" run "$work/page.yaml" --system "$work/kv" --record-disks --seed "$ORDEAL_SEED"
check 'survives the loss of a whole write' "$ordeal" crash-states "$bundle" --each-class -n 2
check_status 'but not a torn one' 1 "$ordeal" crash-states "$bundle" --each-class --first 3 -n 1
check 'which is named' grep 'torn write db/page .*lost_sectors=1/2' "$work/out"
sed 's/^/# /' "$work/out"
check_status 'one moment or many' 64 "$ordeal" crash-states "$bundle" --moments 2 --at 3s
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
