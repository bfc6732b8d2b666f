#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# log, monotonic and long_fork pass a correct server, and none that acknowledges writes and never
# shows them. The verifier accepts each verdict. No client restores an object that a server has lost.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
ordeal=${ordeal:?}
need_local_nodes
cd "${work:?}" || exit 99
cp "$ORDEAL_SRCDIR/tests/protocols/forgetful.py" .
echo 'PASSWORD=correct-horse-7' >.env

for mode in keeps forgets; do
    cat >$mode.yaml <<END
name: $mode
protocol:
  name: http
  user: app
  password: {secret: PASSWORD, file: .env}
  requests:
    log:
      send: {path: /send, json: {key: '{key}', value: '{value}'}, value: /value}
      poll: {path: /poll, json: {key: '{key}', offset: '{offset}'}, value: /value}
    monotonic:
      inc: {path: /inc, json: {counter: '{counter}'}, value: /value}
      read: {path: /read, json: {}, value: /value}
    long_fork:
      txn: {path: /txn, json: {value: '{value}'}, value: /value}
nodes: 1
ports: [7000]
files: {/data/opt/server.py: forgetful.py}
start: exec python3 /data/opt/server.py $mode
END
done

verified() {
    "$ordeal" check runs/latest --certificate c.json >/dev/null
    "$ORDEAL_SRCDIR/analyzer/explain/ordeal-verify" c.json runs/latest/history.ordeal
}
# judged MODE WORKLOAD STATUS
judged() {
    check_status "$2 on a server that $1" "$3" "$ordeal" run "./$1.yaml" --provider local \
        --workload "$2" --nemesis none --time 2s --rate 50 --clients 2
    check '... with a certificate' verified
}
judged keeps log 0
judged keeps monotonic 0
judged keeps long_fork 0
judged forgets long_fork 4
judged forgets monotonic 1
judged forgets log 1
check 'a bug report needs no secret in the environment' "$ordeal" report runs/latest --issue
check 'no record has the login' not_found -r "$(printf app:correct-horse-7 | base64)" runs

need fuse package:nats-server package:postgresql package:python3-psycopg2
# To create the stream again would bring its messages back.
cat >stream.yaml <<'END'
name: stream
protocol: nats
nodes: 1
recovery_s: 5
tolerates: [crash]
start: rm -f {data}/jetstream/*/streams/*/meta.*; exec nats-server --jetstream --store_dir {data}
END
cat >table.yaml <<'END'
name: table
protocol: postgres
recovery_s: 10
roles:
  db: {database: postgres, clients: true, install: 'echo "fsync = off" >>{data}/postgres/postgresql.conf'}
END
# run SYSTEM OPTION...
run() {
    system=$1
    shift
    "$ordeal" run "./$system.yaml" --workload set --rate 30 --clients 2 "$@"
}
check_status 'a stream that a restart loses is a violation' 1 \
    run stream --nemesis kill:duration=100ms --nemesis-interval 4s --time 8s
check 'with its cause' grep 'stream not found' out
check 'without a restart it passes' run stream --nemesis none --time 2s --record-disks
check_status 'but not on its recorded disk' 1 "$ordeal" crash-states --first 2 -n 1
check 'with its cause' grep 'stream not found' out
check 'a database that never flushes passes' run table --nemesis none --time 2s --record-disks
check_status 'but its table is lost in a power cut' 1 "$ordeal" crash-states -n 1
check 'which the finding says' grep 'was missing.*does not exist' out
done_testing
