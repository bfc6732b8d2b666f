#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# pods.sh etcd|nats|redis|jobs|machines: real servers from Kubernetes manifests, and mistakes in those.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
if [ "$1" = machines ]; then need_vm; else need_local_nodes; fi
cd "${work:?}" || exit 99

# ends NAME STATUS ARGUMENT...: a run that has proved a fault.
ends() {
    name=$1 wanted=$2
    shift 2
    check_status "$name" "$wanted" "${ordeal:?}" run --quiet --rate 20 "$@"
    sed 's/^/# /' out
    check '... under a fault' json_is runs/latest/analysis.json 'len(j["evidence"]["faults"]) > 0'
}

case $1 in
etcd)
    need fuse etcd
    pods_project etcd etcd /usr/bin/etcd
    ends 'etcd survives the usual faults' 0 ./etcd --time 30s
    ends 'and the restart of all pods' 0 ./etcd --nemesis address-change:target=all --time 10s
    echo 'recovery_s: 15' >>etcd/ordeal.yaml
    sed -e '/volumeClaimTemplates/,$d' -e 's/- {name: shared, emptyDir: {}}/&\n        - {name: data, emptyDir: {}}/' \
        etcd/etcd.yaml >etcd/empty.yaml
    ends 'data on an emptyDir are lost' 1 etcd/empty.yaml --nemesis address-change:target=all --time 10s
    sed 's/peer() .*/peer() { getent hosts $1 | cut -d" " -f1; }/' etcd/etcd.yaml >etcd/numbers.yaml
    ends 'peers that are listed by address lose each other' 1 etcd/numbers.yaml \
        --nemesis address-change:target=all --time 10s
    ;;
nats)
    need package:nats-server
    pods_project nats nats-server /usr/sbin/nats-server
    cd nats && ln -s ../runs . || exit 99
    check_status 'NATS from standard input survives restarts' 0 \
        "$ordeal" run --system - --workload log --nemesis address --time 20s --rate 20 --quiet <nats.yaml
    sed 's/^/# /' ../out
    check 'no record has the password' not_found -r --exclude secrets.env battery-staple ../runs ../cache/imports
    ;;
redis)
    need package:redis-tools
    pods_project redis redis-server /usr/bin/redis-check-rdb /usr/bin/redis-cli
    ends 'Redis with Sentinel survives the restart of a replica' 0 ./redis --workload set \
        --nemesis address-change:target=cache-2 --time 10s
    # A Sentinel asks for replicas every 10 s, and cannot fail over before it knows one.
    ends 'an isolated primary loses writes' 1 ./redis --workload set \
        --nemesis partition:target=primary:shape=isolate:at=12s:duration=10s --time 30s
    ;;
jobs)
    need package:nats-server docker-registry skopeo
    pods_project nats nats-server /usr/sbin/nats-server
    registry=127.0.0.1:$(python3 -c 'import socket
print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
    printf '%s\n' 'version: 0.1' "http: {addr: '$registry'}" \
        "storage: {filesystem: {rootdirectory: '$work/registry'}}" >registry.yml
    setpriv --pdeathsig KILL docker-registry serve registry.yml >registry.log 2>&1 &
    printf 'namespace: lab\nimage: registry.example/lab/guest\n' >settings.yaml
    export ORDEAL_KUBEVIRT="$work/settings.yaml"
    check_status 'manifests become a nightly job' 0 "$ordeal" kubevirt jobs ./nats "$registry/lab/nats"
    sed 's/^/# /' err
    cp out nightly.yaml
    check 'that asks for their Secret' grep '^kubectl .* create secret' err
    find registry -name data -size +1k -exec sh -c 'tar -tzf "$1" 2>/dev/null' sh {} \; >pushed
    check 'its image has their settings' grep 'ordeal-files/.*/nats.conf' pushed
    check 'but not the file of secrets' not_found secrets.env pushed
    check 'its layers are unpacked' sh -c 'find registry -name data -exec gzip -dcf {} + >layers'
    check 'and lack the password' not_found -al battery-staple nightly.yaml layers
    kill $!
    ;;
machines)
    need package:redis-tools
    pods_project redis redis-server /usr/bin/redis-check-rdb /usr/bin/redis-cli
    printf 'recovery_s: 180\nmemory_mib: 256\ndata_disk_mib: 384\n' >>redis/ordeal.yaml
    ends 'Redis with Sentinel on machines survives the restart of a replica' 0 ./redis --workload set \
        --provider "${ORDEAL_PROVIDER:-libvirt}" --nemesis address-change:target=cache-2 --time 40s --rate 5
    ;;
esac
done_testing
