#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# servers.sh [NAME...]: each protocol against a real server, from a file without a client
# program. It passes 'system test' and a run with kills, and its canaries are detected.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
cp "$ORDEAL_SRCDIR"/tests/protocols/*.yaml "$ORDEAL_SRCDIR"/tests/protocols/*.proto .
for name in etcd nats postgres redis; do
    "${ordeal:?}" system new "new-$name" --protocol $name >/dev/null
    sed 's/not-a-secret/{secret: TEST_PASSWORD}/' "new-$name/system.yaml" >$name.yaml
done
printf 'name: mongodb\nbinary: ./mongodb\n' >mongodb.yaml
# A follower of ZooKeeper 3.8 that catches up can lose a thread (ZOOKEEPER-4409, in docs/FOUND.md).
printf 'name: zookeeper\nignore: [SendAckRequestProcessor, learner.sock. is null]\n' >zookeeper.yaml
printf 'name: rabbitmq\nnodes: 1\n' >rabbitmq.yaml
export TEST_PASSWORD=correct-horse-7 ORDEAL_PROVIDER=local
wanted=" $* " pace=7

# detected FILE WORKLOAD
detected() {
    "${ordeal:?}" gate ci --system "$1" --only "*-$2-canary" --quiet >gate.out 2>&1
    grep -x "$2  *ok" gate.out || ! cat gate.out
}

# server NAME RELEASE WORKLOADS NEED...: RELEASE is conda-forge's package, or -.
server() {
    name=$1 package=$2 workloads=$3
    shift 3
    case $wanted in '  ' | *" $name "*) ;; *) return ;; esac
    [ "$package" = - ] || set -- "$@" micromamba
    have "$name" "$@" || return
    if [ "$package" != - ]; then
        need_release "$package"
        ln -s "${release:?}" "$package"
    fi
    check "$name lacks nothing" "$ordeal" system test "./$name.yaml"
    for workload in $workloads; do
        check "$name: $workload survives kills" "$ordeal" run "./$name.yaml" \
            --workload "$workload" --nemesis kill:duration=1s --time "$((3 * pace))s" --nemesis-interval "${pace}s" \
            --rate 40
        check "$name: the canary of $workload is detected" detected "./$name.yaml" "$workload"
    done
    check "$name: no bundle has the password" not_found -rlF "$TEST_PASSWORD" runs
    mv runs "runs-$name"
}

# Each name belongs in a row of tests/table.
server postgres - 'append monotonic long_fork' package:postgresql package:python3-psycopg2
server mysql mysql-server 'append monotonic' package:python3-pymysql
server redis - 'register log' package:redis-tools
server etcd - register etcd
server etcd-gateway - register etcd
server etcd-grpc - register etcd package:protobuf-compiler
server consul consul register
server mongodb mongodb set package:python3-pymongo
server minio minio-server 'register set' package:python3-botocore
server nats - log package:nats-server
server zookeeper - register package:libzookeeper-java package:libslf4j-java \
    package:openjdk-17-jre-headless package:python3-kazoo
server rabbitmq - queue package:rabbitmq-server package:python3-amqp
pace=30 # after each start it waits 15 s for its volume servers
server seaweedfs-s3 seaweedfs set package:python3-botocore
done_testing
