#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Every system that ships without C works on one node; one is used as users do.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes

# needs_of FILE: a system's packages, and its client's.
needs_of() {
    sed -nE -e 's/^packages: \[([^]]*)\].*/\1/p' -e 's/^(protocol: (\{name: )?|  name: )//; T' \
        -e 's/^postgres.*/python3-psycopg2/p; s/^mysql.*/python3-pymysql/p' \
        -e 's/^(amqp|redis).*/python3-\1/p; s/^zookeeper.*/python3-kazoo/p' "$1" |
        tr -d , | sed 's/[^ ][^ ]*/package:&/g'
}

for file in "$ORDEAL_SRCDIR"/systems/*/system.yaml; do
    dir=${file%/*}
    # These have another one's programs, or their own test in the nightly.
    if grep -qE '^[^#]*: \.\./|^roles:|^name: (consul|minio|mongodb|ovsdb)$' "$file"; then
        check "${dir##*/} has a plan" "$ordeal" plan "${dir##*/}" --nemesis none
        continue
    fi
    # shellcheck disable=SC2046 # a need is one word
    have "${dir##*/} lacks nothing" $(needs_of "$file") || continue
    check "${dir##*/} lacks nothing" "$ordeal" system test "${dir##*/}" --nodes 1
done

# ---- what is missing is said ----

cd "$work" || exit 99
"$ordeal" system new kv >out
without() { # without WORDS SED: the report names what the change took away
    rm -rf broken
    cp -r kv broken
    sed -i "$2" broken/*
    ! "$ordeal" system test ./broken >out 2>&1 && grep -F -- "$1" out
}
check 'no client' without 'no-such-program' 's/^client: .*/client: no-such-program/'
check 'a function' without "'cas': 0 of" 's/^\( *\)if function == "cas"/\1assert function != "cas"\n&/'
check 'an answer that cannot be' without "responses to 'register' contradict each other: key" \
    's/^\( *\)found = .*/&\n\1found = found and 7/'
check 'peers' without "A server without peers needs 'nodes: 1'" "s/^  - each: '{address}'/  - '{address}'/"
check 'answers, and soon' without "'write': 0 of 5 succeeded; the last error: " \
    's/^def attempt.*/&\n    return {"outcome": "unknown", "error": "late"}/'
check 'a store may do without compare-and-set' sh -c 'rm -rf plain; cp -r kv plain; sed -i "s/^def attempt.*/&\n    if question[\"function\"] == \"cas\":\n        return {\"outcome\": \"fail\", \"error\": \"unsupported\", \"again\": False}/" plain/client.py
    "$1" system test ./plain' sh "$ordeal"
forgets() { # forgets CAPABILITY WORDS: a client that says 'ok', and nothing else
    without "$2" "s/^capabilities:.*/capabilities: [$1]/
        s/^def attempt.*/&\\n    return {'outcome': 'ok'}/"
}
check 'what a transaction read' forgets rw 'must repeat each micro-operation'
check 'balances' forgets bank 'must be a list of [account, balance]'
check 'what a counter has' forgets counter "responses to 'counter' contradict"
check 'a server that does not start' without 'no-such-server' 's/^  - exec python3.*/  - exec no-such-server/'
check 'a setup that would wait for it for ever' without 'exited; its log ends: no licence' \
    's/^  - exec python3.*/  - echo no licence; exit 1/; $a setup: sleep 400'
check 'a shell may stay above the server' sh -c 'rm -rf piped; cp -r kv piped
    sed -i "s/^  - exec /  - true | /" piped/system.yaml
    "$1" system test ./piped --nodes 1 >out && grep "main process is .sh., one of 2" out' sh "$ordeal"
check 'a word that means nothing' without '{adress}' 's/{address}/{adress}/'
check 'a file that is not there' without 'server.px' 's/: server.py/: server.px/'
check 'a name that is taken' \
    sh -c 'sed "s/^name: kv/name: etcd/" kv/system.yaml >kv/etcd.yaml; "$1" plan register-control --system kv/etcd.yaml 2>&1 | grep "another name"' sh "$ordeal"
check 'a level that is none' without "no level 'snapshots'" 's/^ports:.*/&\nisolation: snapshots/'
check 'a key that is none' without "'prots'" 's/^ports:/prots:/'

rm -rf broken
cp -r kv broken
sed -i 's/^Server(("", PORT)/Server(("127.0.0.1", PORT)/' broken/server.py
timeout -s INT 20 "$ordeal" system test ./broken --nodes 1 >said 2>&1
check 'a server that listens for itself alone is told of' grep '^127.0.0.1:7000' said

rm -rf broken
cp -r kv broken
echo 'setup: sleep 400' >>broken/system.yaml
"$ordeal" system test ./broken >said 2>&1 &
trial=$!
until find . -name setup.sh.begun | grep -q . || ! kill -0 $trial; do sleep 0.2; done
kill -INT $trial
wait $trial
check 'Ctrl-C ends a setup' grep Interrupted said
check 'with all that it started' [ ! -e "$work/ordeal-$(id -u)" ]

# ---- as users do ----

check 'it has a plan' "$ordeal" plan register-node-cut --system ./kv --window 20s
check 'faults for a primary need one' \
    sh -c '"$1" plan register-crash-restart --system ./kv 2>&1 | grep "does not report its primary"' sh "$ordeal"
check 'of a system that tells some' \
    sh -c '"$1" plan queue-crash-restart --system rabbitmq 2>&1 | grep "does not report its primary"' sh "$ordeal"
check 'nor do wrong clocks need one' env ORDEAL_PROVIDER=libvirt "$ordeal" plan queue-node-clock --system rabbitmq
cp -r kv alone
echo 'nodes: 1' >>alone/system.yaml
check 'three servers without peers are no system' \
    sh -c '"$1" plan register-control --system ./alone --nodes 3 2>&1 | grep "runs on 1 nodes, not on 3"' sh "$ordeal"
check 'one is' "$ordeal" run register-control --system ./alone --nodes 1 --window 2s
check 'a cluster by hand' "$ordeal" up --system ./kv
check 'a fault by hand' "$ordeal" fault inject kill --target n2
check 'its end' "$ordeal" down
printf 'id: mine\nsystem: ./kv\nworkload: register\nwindow: 3s\n' >mine.yaml
check 'a scenario names it' "$ordeal" run mine.yaml
check 'the bundle, too' json_is runs/latest/manifest.json 'j["system"] == "kv"'

cp -r kv sealed
sed -i 's/^capabilities: .*/capabilities: [queue]/' sealed/system.yaml
sed -i 's/^def attempt.*/&\
    if question["function"] == "enqueue":\
        return {"outcome": "fail", "error": "read_only"}\
    return {"outcome": "ok", "result": {"value": [] if question["function"] == "drain" else None}}/' sealed/client.py
printf 'id: sealed\nsystem: ./sealed\nworkload: queue\nwindow: 3s\n' >sealed.yaml
check_status 'a system that refuses all writes proves nothing' 4 "$ordeal" run sealed.yaml
check 'as the run says' grep 'changes: 0, at least 1 needed' "$work/out"

# ---- programs that are no Debian package ----

mkdir -p release/bin release/lib
cp kv/server.py release/lib
printf '#!/bin/sh\nhere=$(dirname "$(dirname "$(readlink -f "$0")")")\nexec python3 "$here/lib/server.py" "$@"\n' >release/bin/kv-server
chmod +x release/bin/kv-server
cp -r kv built
sed -i 's/^files:.*/binary: ..\/release/; /server.py: server.py/d
    s/exec python3 .*server.py/exec kv-server/' built/system.yaml
check 'the directory of a release' "$ordeal" system test ./built
sed -i 's/^binary:.*/binary: server/' built/system.yaml
sed '1s/.*/#!\/usr\/bin\/python3/' kv/server.py >built/server
chmod +x built/server
sed -i 's/exec kv-server/exec server/' built/system.yaml
check 'one program' "$ordeal" system test ./built
sed -i 's/^binary:.*/files: {\/data\/opt\/release: ..\/release}/
    s/exec server/exec \/data\/opt\/release\/bin\/kv-server/' built/system.yaml
check 'a directory among the files' "$ordeal" system test ./built
sed -i 's/^files:.*/binary: severs/' built/system.yaml
check 'one that is not there' sh -c '"$1" system test ./built 2>&1 | grep "there is no.*severs"' sh "$ordeal"

mkdir other
printf '#!/bin/sh\necho "this is ours" >&2\nexec /usr/bin/python3 "$@"\n' >other/python3
chmod +x other/python3
printf 'name: example\nbinary: other\n' >other.yaml
printf 'id: other\nsystem: ./other.yaml\nworkload: register\nwindow: 2s\n' >other-run.yaml
check 'a system that ships runs a program of yours' "$ordeal" run other-run.yaml
check 'and no other' grep -r 'this is ours' runs/latest/nodes/n3
sed -i 's/^system: .*/system: {name: example, binary: other}/' other-run.yaml
check 'a scenario may say so, too' "$ordeal" run other-run.yaml
check 'and is obeyed' grep -r 'this is ours' runs/latest/nodes/n3

# ---- a queue that gives some things twice ----

cp -r kv twice
sed -i 's/^name: .*/name: twice/; s/^capabilities: .*/capabilities: [queue]\npromises: [at_least_once]/' twice/system.yaml
cat >twice/client.py <<'END'
import fcntl, json, sys

def answer(function, args, inside):
    if function == "enqueue":
        inside.append(args["value"])
        return {}
    taken = inside[:] if function == "drain" else inside[:1]
    inside[:len(taken)] = [v for v in taken if v % 3 == 0 and function != "drain"]
    return {"value": taken if function == "drain" else taken[0] if taken else None}

print(json.dumps({"protocol": json.loads(sys.stdin.readline())["protocol"]}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    with open("inside", "a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        inside = json.loads(file.read() or "[]")
        result = answer(asked["function"], asked["args"], inside)
        file.truncate(0)
        file.write(json.dumps(inside))
    print(json.dumps({"id": asked["id"], "outcome": "ok", "result": result}), flush=True)
END
printf 'id: twice\nsystem: ./twice\nworkload: {name: queue, rate: 50}\nwindow: 2s\n' >twice.yaml
check 'it may, where the system promises no more' "$ordeal" run twice.yaml
sed -i '/^promises/d' twice/system.yaml
rm -f twice/inside
check_status 'else that is a violation' 1 "$ordeal" run twice.yaml
check 'and is named' grep 'total-queue: duplicated' "$work/out"
check 'and is told of before a run' sh -c 'rm twice/inside
    "$1" system test ./twice | grep "responses to .queue. contradict"' sh "$ordeal"
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
