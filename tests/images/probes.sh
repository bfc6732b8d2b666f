#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# probes.sh requests|pods|mistakes: what readiness, probes and hooks do to requests, names and verdicts.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
cd "${work:?}" || exit 99

# inside NODE COMMAND: the lines of its output in the main container, joined by commas.
inside() { "${ordeal:?}" exec "$1" -- /data/opt/.ordeal/in-image sh -c "$2" 2>/dev/null | paste -sd,; }
# comes PATTERN NODE COMMAND: waits until it prints that.
comes() {
    for _ in $(seq 120); do
        said=$(inside "$2" "$3")
        echo "$said" | grep -qxE -- "$1" && return
        sleep 0.5
    done
    ! echo "it printed: $said"
}
redis_project() {
    need package:redis-tools
    pods_project loading redis-server /usr/bin/redis-check-rdb /usr/bin/redis-cli
}
# ends NAME STATUS MANIFESTS FAULT
ends() {
    check_status "$1" "$2" "$ordeal" run "$3" --workload register --rate 20 --time 5s \
        --nemesis "$4:at=2s:duration=100ms"
    sed 's/^/# /' out
}

case $1 in
requests)
    redis_project
    ends 'a pod gets no request until it is ready again' 0 loading kill
    check 'the verdict lists what the import left out' grep 'not tested: resources.limits (db)' out
    ;;
mistakes)
    need fuse
    redis_project
    # variant NAME SCRIPT: a Redis without the hook and the probe.
    variant() { sed "/lifecycle:/,/readinessProbe/d; $2" loading/loading.yaml >"loading/$1.yaml"; }
    variant named 's/StatefulSet/Deployment/; s|mountPath: /data|&, subPathExpr: $(POD)|
        s/resources:.*/env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]/'
    ends "data under the name of a Deployment's pod are lost" 1 loading/named.yaml stop
    variant empty 's/persistentVolumeClaim.*/emptyDir: {}}]/'
    ends 'data on an emptyDir survive a reboot' 0 loading/empty.yaml power-cut
    # Its probe fails once the load has written a key.
    variant sick 's#resources:.*#livenessProbe: {periodSeconds: 1, failureThreshold: 1, exec: {command: [sh, -c, "[ $(redis-cli dbsize) = 0 ]"]}}#'
    check_status 'a pod that fails its liveness probe without a fault is a violation' 1 \
        "$ordeal" run loading/sick.yaml --workload register --rate 20 --time 8s --nemesis none
    check '... for that reason' grep 'its liveness probe failed' out
    variant hook 's|resources:.*|lifecycle: {postStart: {exec: {command: [/missing]}}}|'
    check_status 'a pod whose postStart fails never serves' 3 "$ordeal" run loading/hook.yaml
    check '... for that reason' grep 'postStart hook failed: .*/missing' err
    check '... and the wait names its key' grep recovery_s out err
    ;;
pods)
    need package:dnsmasq-base
    pods_project probes sh
    printf '%s\n' "client: ''" 'capabilities: []' "workloads: {test: {command: 'true'}}" \
        'roles: {db: {clients: true}}' >>probes/ordeal.yaml
    check_status 'the manifests come up' 0 "$ordeal" up probes --provider local
    "$ordeal" status >/dev/null || bail_out 'no cluster is up'
    check "the server waits for the sidecar's probe, and the pod for the hook" \
        [ "$(inside n1 'cat /state/diary')" = side,start,hook ]
    check 'a container sees its limit and its namespace' comes 67108864,default n1 \
        'cat /sys/fs/cgroup/memory.max /var/run/secrets/kubernetes.io/serviceaccount/namespace'
    check 'and its host aliases' comes '127.0.0.1 .*' n3 'getent hosts self.example'
    addresses='for name in peers all db-0.peers; do
        echo $(getent ahostsv4 $name | cut -d" " -f1 | cut -d. -f4 | sort -u); done'
    records='nslookup -type=srv _http._tcp.peers.default.svc.cluster.local | grep -o "7000 db-." | sort'
    fetch='wget -q -O /dev/null http://front:7000/diary; echo $?'
    check 'ready pods have names' comes '11 12,11 12,11' n3 "$addresses"
    check '... and SRV records' comes '7000 db-0,7000 db-1' n3 "$records"
    check '... and are reached through a Service' comes 0 n3 "$fetch"

    inside n1 'touch /state/unready' >/dev/null
    check 'an unready pod has only the names that are published' comes '12,11 12,' n3 "$addresses"
    check '... no SRV record' comes '7000 db-1' n3 "$records"
    check '... and no connection through a Service' comes 1 n3 "$fetch"
    "$ordeal" fault inject stop --target n2 >/dev/null && "$ordeal" fault heal all >/dev/null
    check 'the next pod is not created meanwhile' comes '11' n3 \
        'getent ahostsv4 all | cut -d" " -f1 | cut -d. -f4 | sort -u'
    inside n1 'rm /state/unready' >/dev/null
    check 'all come back with readiness' comes '11 12,11 12,11' n3 "$addresses"

    inside n1 'touch /state/fail /sick' >/dev/null
    check 'a failed liveness probe restarts the container, and so does a failed hook' \
        comes side,start,hook,preStop,start,hook,preStop,start,hook n2 'wget -q -O - http://10.77.0.11:7000/diary'

    name=$(inside n3 'echo $POD')
    check "a Deployment's pod has a generated name" comes 'app-[0-9a-f]{10}-[b-d2-9]{5}' n3 hostname
    check "its image's VOLUME takes a file" comes kept n3 'echo kept >/own/file; cat /own/file'
    "$ordeal" fault inject kill --target n3 >/dev/null && "$ordeal" fault heal all >/dev/null
    check 'a kill keeps the name, and empties that VOLUME' comes "$name,0" n3 'hostname -f; ls /own | wc -l'
    "$ordeal" fault inject stop --target n3 >/dev/null && "$ordeal" fault heal all >/dev/null
    check 'a deletion changes the name' comes new n3 "[ \$POD = \$(hostname -f) -a \$POD != $name ] && echo new"
    check_status 'it goes down' 0 "$ordeal" down
    ;;
esac
done_testing
