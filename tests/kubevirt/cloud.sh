#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Machines with an init of their own: Debian with systemd and cloud-init, made by a
# run; and the same again as machines that were there before.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

need env:ORDEAL_NIGHTLY
need_vm
mkdir "$work/cloud"
"$ORDEAL_SRCDIR/tests/kubevirt/cloud-image" "$work/cloud" 2>"$work/image.err" ||
    bail_out "cloud-image: $(tail -n 1 "$work/image.err")"
export CLOUD_IMAGE="$work/cloud"

start_kubevirt
unset ORDEAL_PROVIDER
kubectl() {
    "$work/cluster/kubectl" --kubeconfig "$KUBECONFIG" -n lab "$@"
}
kubectl create namespace lab >/dev/null
cat >"$work/cloud.yaml" <<'END'
namespace: lab
cloud_image: registry.example/debian:12
memory_mib: 512
END
# run NODES: few, since each takes minutes to boot without KVM.
run() {
    "$ordeal" run register-control --window 30s --clients 2 --nodes "$1" \
        --provider kubevirt --quiet
}
ORDEAL_KUBEVIRT="$work/cloud.yaml" check_status 'a run on a cloud image' 0 run 1
sed 's/^/# /' "$work/out"

# Somebody else's machines.
ssh-keygen -q -t ed25519 -N '' -f "$work/id"
for name in db-0 db-1; do
    cat <<END
---
apiVersion: v1
kind: Secret
metadata: {name: $name}
stringData:
  userdata: |
    #cloud-config
    manage_etc_hosts: true
    ssh_authorized_keys: ['$(cat "$work/id.pub")']
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: $name}
spec:
  runStrategy: Always
  template:
    metadata: {labels: {app: db}}
    spec:
      domain:
        memory: {guest: 512Mi}
        devices:
          disks: [{name: root, disk: {bus: virtio}}, {name: init, disk: {bus: virtio}}]
          interfaces: [{name: default, masquerade: {}}]
      networks: [{name: default, pod: {}}]
      volumes:
      - {name: root, containerDisk: {image: 'registry.example/debian:12'}}
      - {name: init, cloudInitNoCloud: {secretRef: {name: $name}}}
END
done >"$work/theirs.yaml"
theirs() {
    kubectl get vm,vmi,secret -o \
        'jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.uid} {.spec}{"\n"}{end}'
}
capture() {
    "$ordeal" kubevirt capture --namespace lab --selector app=db \
        --user debian --key "$work/id" >"$work/lab.yaml"
}
check 'kubectl makes machines' kubectl apply -f "$work/theirs.yaml"
left=60
until capture 2>"$work/capture.err" || [ $left = 0 ]; do
    left=$((left - 1))
    sleep 10
done
check 'they are captured' grep -q '"name": "db-1"' "$work/lab.yaml"
sed 's/^/# /' "$work/capture.err" "$work/lab.yaml"
theirs >"$work/before"
ORDEAL_KUBEVIRT="$work/lab.yaml" check_status 'a run on them' 0 run 2
sed 's/^/# /' "$work/out"
theirs >"$work/after"
check 'all of theirs is as it was' cmp "$work/before" "$work/after"
check 'and lets itself be captured again' capture
done_testing
