# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# For tests that source tests/lib/tap.sh first: a real API server for as long as
# the test runs.  $KUBECONFIG is the way to it.

# start_cluster [PROGRAM ARG...]: skips the whole test where there can be none.
start_cluster() {
    need openssl namespaces
    "$ORDEAL_SRCDIR/tests/kubevirt/cluster" --dir "$work/cluster" -- "$@" \
        >"$work/cluster.ready" 2>"$work/cluster.err" &
    cluster=$!
    until [ -s "$work/cluster.ready" ]; do
        if ! kill -0 "$cluster" 2>/dev/null; then
            wait "$cluster"
            [ $? != 77 ] || need micromamba
            cat "$work/cluster.err" >&2
            exit 99
        fi
        sleep 0.1
    done
    KUBECONFIG=$(cat "$work/cluster.ready")
    export KUBECONFIG
}

# start_kubevirt: the same, with machines.
start_kubevirt() {
    need_vm
    need xorriso
    start_cluster "$ORDEAL_BUILDDIR/kubevirt-sim" \
        "$ORDEAL_SRCDIR/tests/kubevirt/launcher" "$("$ordeal" image path)"
}

# start_kubevirt_around SCRIPT ARG...: the same, but the test starts again in a
# network of its own, from which it reaches the pods at their addresses.
start_kubevirt_around() {
    if [ -z "${ORDEAL_OWN_NETWORK-}" ]; then
        need_vm
        need xorriso openssl namespaces
        "$ORDEAL_SRCDIR/tests/kubevirt/cluster" --dir "$work/cluster" --fetch || {
            [ $? != 77 ] || need micromamba
            exit 99
        }
        "$ORDEAL_SRCDIR/tests/kubevirt/own-network" "$@"
        exit
    fi
    start_kubevirt
    wire=$(lsns -n -t net -o NS,PID | sed -n "s/^$(cat "$work/cluster/wire.ready") *//p")
    ip link add driver type veth peer name driver netns "$wire" &&
        nsenter -t "$wire" -n --preserve-credentials ip link set driver master br0 up &&
        ip address add 10.244.0.2/16 dev driver && ip link set driver up && return
    bail_out 'no link to the pods'
}
