#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A cluster by hand: a shell, faults and clients there, and the verdict.  Clients and
# SSH come past the API server.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

need env:ORDEAL_NIGHTLY
start_kubevirt
unset ORDEAL_PROVIDER
printf 'image: registry.example/ordeal:1\ntransport: service\n' >"$work/kubevirt.yaml"
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"

check 'a cluster with a name' "$ordeal" up --provider kubevirt --name lab
check 'a program on a node' "$ordeal" exec --cluster lab n2 hostname
check 'a shell on a node' "$ordeal" ssh n3 'hostname; true'
check 'what its daemon said' "$ordeal" logs n1
check 'clients' "$ordeal" load --clients 2
check 'a fault beside them, with its proof' "$ordeal" fault inject kill --target n2
check 'a fault of the provider' "$ordeal" fault inject vm-reset --target n1
check 'what it looks like' "$ordeal" status
sed 's/^/# /' "$work/check.out"
check_status 'the verdict' 0 "$ordeal" finish
sed 's/^/# /' "$work/out"
check 'a second one' "$ordeal" up --provider kubevirt
check 'its end' "$ordeal" down
check 'nothing is left here' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
