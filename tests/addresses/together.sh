#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# together.sh [PROVIDER]: changes of address with other faults, a reset and a killed driver.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
provider=${1:-local}
if [ "$provider" = local ]; then need_local_nodes; else need_vm; fi
system=$ORDEAL_SRCDIR/tests/addresses
cd "$work" || exit 99

id=0
inject() {
    "$ordeal" fault inject "$@" && id=$((id + 1))
}
heal() {
    "$ordeal" fault heal "$1" >healed && grep 'its effect was confirmed' healed
}
fault() {
    inject "$@" && heal "$id"
}
refuses() {
    ! "$ordeal" fault inject "$@" >refusal 2>&1 && grep 'cannot overlap' refusal
}
# are_at NUMBER...: the status and the resolver of each node have these addresses.
are_at() {
    wanted=$(printf '10.77.0.%s ' "$@")
    "$ordeal" status --format json >status.json
    json_is status.json "[n['address'] for n in j] == '$wanted'.split()" || return
    for node in n1 n2 n3; do
        found=$("$ordeal" exec "$node" -- getent hosts n1 n2 n3 | awk '{printf "%s ", $1}')
        echo "$node: $found"
        [ "$found" = "$wanted" ] || return
    done
}

check 'a cluster comes up' "$ordeal" up "$system" --provider "$provider"
check 'and gets a load' "$ordeal" load register --rate 5
check 'a node moves' fault address-change --target n1
check 'two nodes swap' fault address-change --target '[n1,n2]' swap=true
check 'all know the addresses' are_at 12 180 13
check 'a partition cuts off the new address' inject partition --target n2
check 'no move can escape it' refuses address-change --target n3
check 'it heals' heal "$id"
check 'the switch cuts off a node' inject net-drop --target n3
check 'which moves meanwhile' fault address-change --target n3
check 'and stays cut off until the heal' heal "$((id - 1))"
check 'a moved node loses its power' fault power-cut --target n2 policy=drop
[ "$provider" = local ] || check 'another is reset' fault vm-reset --target n1
check 'the addresses outlast a boot' are_at 12 180 181
check 'and so do the neighbours' fault partition --target n1
check 'the session passes' "$ordeal" down

cat >twice.yaml <<END
id: twice
system: $system
provider: $provider
workload: {name: register, clients: 2, rate: 5}
window: 10s
await_restarts: true
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: address-change, target: '[n1,n2]', swap: true, at: 1s, duration: 1s}]
END
check 'two trials pass' "$ordeal" run twice.yaml --trials 2 --output twice
check 'on the same nodes' grep -rq --include=manifest.json '"phase": *"reset"' twice
check 'each from the first addresses' test \
    "$(grep -rl --include=faults.jsonl '"n1":{"before":"10.77.0.11"' twice | wc -l)" = 2

sed 's/window: 10s/window: 1h/; s/duration: 1s/duration: 50m/' twice.yaml >long.yaml
"$ordeal" run long.yaml --output killed >long.out 2>&1 &
while kill -0 $! && ! grep -qs '"proved"' killed/*/*/faults.jsonl; do sleep 1; done
check 'a driver is killed during a move' kill -KILL "$(pgrep -o -P $!)" # below its supervisor
wait
check 'its run is recovered' "$ordeal" recover --output killed
check 'with its runtime directory' test -z "$(find . -name cluster.json -path './ordeal-*')"
done_testing
