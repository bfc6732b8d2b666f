#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A whole run on virtual machines: the replica, or by night
# etcd, passes under power cuts. The replica also loses a machine.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm

# Operations pace this run, so its evidence does not depend on the speed of the machines.
suite=$work/machines.yaml only='reservation_contention-*'
cat >"$suite" <<END
id: machines
seed: $ORDEAL_SEED
runs:
  - scenario:
      id: reservation_contention-power-cut
      workload: {name: reservation_contention, clients: 8, rate: 100}
      window: 8m
      nemesis:
        start_after: 0s
        budget: {nodes_down: all}
        faults:
          - {fault: vm-kill, target: n1, duration: 1s, on: {event: ok, nth: 100}}
          - {fault: power-cut, target: all, policy: tear, flush_latency: 20ms, duration: 1s,
             on: [{fault: vm-kill, step: proved_healed}, {event: ok, nth: 200}]}
          - {fault: end-window, on: [{fault: power-cut, step: proved_healed}, {event: ok, nth: 300}]}
      evidence: {faults: 2, unknown_attempts: 1}
END
[ -z "${ORDEAL_NIGHTLY-}" ] || suite=machines only='register-*'
check_status 'the gate of the suite passes' 0 "$ordeal" gate "$suite" --only "$only"
sed 's/^/# /' "$work/out"
state=$(echo "$work"/runs/gates/machines-*/gate.json)
[ -z "${ORDEAL_NIGHTLY-}" ] || check 'etcd is among what passed' json_is "$state" \
    'any(r["system"] == "etcd" and r["status"] == "passed" for r in j["rows"])'
bundle=$(json "$state" "[r for r in j['rows'] if r['attempts']][0]['attempts'][-1]['bundle']")
check 'what disks lost in a power cut is in the bundle' \
    sh -c "ls '$bundle'/nodes/n*/cut-1.txt"
restored() { [ "$(grep -c 'init: restored' "$bundle/nodes/n2/console.log")" -ge 2 ]; }
check 'a guest is restored at its start and after the cut' restored
sampled() {
    tail -n 1 "$bundle/nodes/n1/resources.csv" | awk -F, '$4 > 0 && $5 > 0 && $6 > 3 && $7 > 0' | grep .
}
check 'memory, descriptors and disk are still sampled after it' sampled
check_status 'a bundle judges the same again' 0 "$ordeal" check "$bundle"
no_secret() { not_found -rlE 'PRIVATE KEY' "$work/runs/"; }
check 'no private key is in any bundle' no_secret

"$ordeal" doctor >"$work/doctor" 2>&1 &
doctor=$!
while [ -z "$(ours_running)" ] && kill -0 "$doctor"; do sleep 0.1; done
kill "$doctor"
wait "$doctor"
check 'nothing is left, a doctor that was stopped included' nothing_left
done_testing
