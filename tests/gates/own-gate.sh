#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A gate for the skeleton: the canary exposes a blind client, a missing fsync is
# a finding, and a known finding passes. The nightly runs the whole derived
# suite; a change runs two of its rows with short windows.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
need fuse
cd "$work" || exit 99

for name in kv nosync blind; do
    "$ordeal" system new $name >out
done
sed -i 's/os\.fsync(.*)/pass/' nosync/server.py
# The clients of a run answer from one linearizable cache, and write through to the server.
cat >cache.py <<END
def attempt(question, send=attempt):
    import fcntl, glob
    run = glob.glob("$work/ordeal-*/*/cluster.json")[0]
    args = question["args"]
    with open(f"{run}.cache-{args['key']}", "a+") as cache:
        fcntl.flock(cache, fcntl.LOCK_EX)
        cache.seek(0)
        value = ([None] + [int(v) for v in cache])[-1]
        if question["function"] == "read":
            return {"outcome": "ok", "result": {"value": value}}
        if question["function"] == "cas" and args["expected"] != value:
            return {"outcome": "ok", "result": {"code": "value_mismatch"}}
        print(args["value"], file=cache)
    send({**question, "function": "write"})
    return {"outcome": "ok", "result": {"code": "ok"}}
END
sed -i '/^json.loads(sys.stdin.readline())/r cache.py' blind/client.py

suite=ci
if [ -z "${ORDEAL_NIGHTLY-}" ]; then
    suite=./short.yaml
    cat >short.yaml <<'END'
id: short
runs:
  - canary: rolled all nodes back
    scenario:
      id: canary
      workload: {name: register, clients: 2, rate: 30, weights: {read: 60, write: 40}}
      window: 5s
      nemesis:
        beyond_budget: true
        budget: {nodes_down: all}
        faults: [{fault: data-rollback, target: all, at: 200ms, duration: 2500ms}]
  - class: power
    scenario:
      id: power
      workload: {name: register, clients: 2, rate: 30}
      window: 5s
      nemesis:
        budget: {nodes_down: all}
        faults: [{fault: power-cut, target: all, at: 2s, duration: 100ms}]
END
    set -- --lanes 2 --nodes 1
fi

# gate_is EXPRESSION: true of the last gate, whose cells are 'c'.
gate_is() {
    json_is "$work/out" "(lambda c: $1)(j['promises'][0]['cells'])"
}

check_status 'without fsync the gate finds a violation' 1 \
    "$ordeal" gate $suite --system ./nosync --nemesis power --format json "$@"
check 'of the promise under power cuts' gate_is 'c["power"]["state"] == "violated"'
check 'its canary is detected' gate_is 'j["promises"][0]["canary"] == "detected"'
dir=$(echo runs/gates/*)
"$ordeal" gate --resume "$dir" >out 2>err
check 'the gate says how to accept the finding' grep '^- {signature: "linearizable' out
grep '^- {signature' out >nosync/known-findings.yaml
check_status 'a known finding passes' 0 "$ordeal" gate --resume "$dir" --format json
check 'and is still a violated promise' gate_is \
    'c["power"]["state"] == "violated" and c["power"]["known"]'

check_status 'a blind client makes the gate insufficient' 4 \
    "$ordeal" gate $suite --system ./blind --only '*canary' "$@"
check 'which says why' grep -q 'the client or the workload is blind' out

if [ -n "${ORDEAL_NIGHTLY-}" ]; then
    check_status 'the skeleton passes' 0 "$ordeal" gate ci --system ./kv --format json
    check 'every class that local nodes can have is proven' gate_is \
        'all(x["state"] == "proven" or "untestable" in x for x in c.values())'
    if have 'the canary of each workload is detected' etcd; then
        check_status 'the canary of each workload is detected' 0 \
            "$ordeal" gate ci --system etcd --only '*-canary'
    fi
fi
check 'nothing is left' nothing_left
done_testing
