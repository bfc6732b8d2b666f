#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A real kube-apiserver answers as exchanges.jsonl says, and so the fake is right.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

start_cluster
check 'it answers as recorded' "$ORDEAL_SRCDIR/tests/kubevirt/replay" "$KUBECONFIG"

# The Jobs of docs/ci.  The server drops the fields of features that it lacks.
kubectl() { "$work/cluster/kubectl" "$@"; }
jobs=$ORDEAL_SRCDIR/docs/ci
check 'it accepts the parts' kubectl apply --validate=strict -f "$jobs/kubernetes-parts.yml"
kubectl get job ordeal-parts -o json >"$work/job.json"
check 'and keeps their rights and retries' json_is "$work/job.json" \
    '(s := j["spec"])["backoffLimitPerIndex"] and s["podReplacementPolicy"] == "Failed" and
     (p := s["template"]["spec"])["hostUsers"] is False and
     p["containers"][0]["securityContext"]["procMount"] == "Unmasked" and
     {"name": "PARTS", "value": str(s["completions"])} in p["containers"][0]["env"]'
kubectl create namespace strict >/dev/null
kubectl label namespace strict pod-security.kubernetes.io/warn=restricted >/dev/null
restricted() { kubectl apply -n strict --validate=strict --warnings-as-errors -f "$jobs/$1"; }
check 'it accepts the merge as a restricted pod' restricted kubernetes-merge.yml
check_status 'which a part is not' 1 restricted kubernetes-parts.yml
done_testing
