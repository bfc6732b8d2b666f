#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# planted.sh [PROVIDER]: a change of address shows a server that resolves its peers only once.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
provider=${1:-local}
if [ "$provider" = local ]; then need_local_nodes; else need_vm; fi
system=$ORDEAL_SRCDIR/tests/addresses
cd "$work" || exit 99

# run RESOLVE NEMESIS [RATE]
run() {
    "$ordeal" run "$system" --provider "$provider" --seed "$ORDEAL_SEED" --time 20s --rate "${3-20}" \
        --knob "resolve=$1" --nemesis "$2"
}
is_outage() {
    json_is runs/latest/manifest.json '{f["checker"] for f in j["findings"]} == {"availability"}'
}

check_status 'a server that resolves once is caught' 1 run once address
check 'by its outage' is_outage
check 'its correct twin passes' run always address
check 'with proven moves' json_is runs/latest/manifest.json \
    '{f["effect"] for f in j["faults"]} == {"confirmed"}'
if [ "$provider" = local ]; then
    check 'kills do not show the bug' run once kill
    check_status 'stored addresses outlast a move of all nodes' 1 run stored address-change:target=all
    check 'as an outage' is_outage
    echo "{name: '$system', workloads: {register: {params: {keys: 6}}}}" >thin.yaml
    system=./thin.yaml
    check_status 'a thin load on few keys shows the bug too' 1 run once address 2
fi
check 'nothing is left' nothing_left
done_testing
