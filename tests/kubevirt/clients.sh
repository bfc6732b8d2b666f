#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# clients.sh CASE TRANSPORT: client programs on the KubeVirt simulator, with the driver in the
# network of the pods, as in the shipped jobs.
#   pool      one that keeps its first addresses, while its machine gets a new pod
#   retries   the gates' network row
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/power-gate.sh
. "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
# shellcheck source=tests/lib/lost-response.sh
. "$ORDEAL_SRCDIR/tests/lib/lost-response.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

start_kubevirt_around "$0" "$@"
unset ORDEAL_PROVIDER
cd "$work" || exit 99
printf 'image: registry.example/ordeal:1\ntransport: %s\n' "$2" >kubevirt.yaml
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"

if [ "$1" = retries ]; then
    check_retry_twins kubevirt
    done_testing
fi

make_server pool power
sed -i -e 's/(question\["host"\], question\["port"\])/NODES[question["node"]]/' \
    -e 's/^json.loads(sys.stdin.readline())/NODES = {n["node"]: (n["host"], n["port"]) for n in &["nodes"]}/' \
    pool/client.py
check_status 'a run passes' 0 "$ordeal" run ./pool --provider kubevirt --nemesis vm-kill \
    --time 12s --rate 10 --seed "$ORDEAL_SEED"
sed 's/^/# /' out err
check 'with a new pod' confirmed runs vm-kill
"$ordeal" history runs/latest >history.txt
check 'a machine that is off refuses connections' grep -q ConnectionRefusedError history.txt
check 'and no attempt lacks a client' [ "$(grep -c client_not_started history.txt)" = 0 ]
done_testing
