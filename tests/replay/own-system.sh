#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Deterministic runs of users' systems: changed files, archives, secrets, images, memory.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
# shellcheck source=tests/replay/lib.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"

run() {
    "$ordeal" run --provider deterministic --nemesis none --time 1s --rate 20 --clients 2 "$@"
}

# The server lies outside the directory, and the client misreports each read.
mkdir mine && cd mine || exit 99
"$ordeal" system new kv >/dev/null
mv kv/server.py server.py
sed -i 's|: server.py|: ../server.py|; /^nodes:/d' kv/system.yaml
echo 'nodes: 1' >>kv/system.yaml
sed -i 's|"result": json.loads(answer)|"result": {**json.loads(answer), **({"value": -1} if question["function"] == "read" else {})}|' kv/client.py
check 'a system of the user has its violation' says 1 '^next +ordeal replay' run ./kv --seed 1
first=$(realpath "$ORDEAL_OUTPUT/latest")
cd "$work" || exit 99
check 'its repro.sh runs from elsewhere' says 1 '"status": ?"violation"' \
    env ORDEAL="$ordeal" "$first/repro.sh" --quiet --format json
check 'to the same bundle' diff -r "$first" "$ORDEAL_OUTPUT/latest/"
check 'another seed' says 1 '^violation' run ./mine/kv --seed 2
check 'gives another history' sh -c "! cmp '$first/history.ordeal' runs/latest/history.ordeal"
check 'a run without a limit on its rate' says 1 '^violation' run ./mine/kv --rate 0 --time 200ms
check 'gets two instructions per ns' json_is runs/latest/replay.json \
    'j["identity"]["machine"]["speed"] == 2'

# ---- an archive ----

mkdir theirs
check 'a bug report' "$ordeal" report --issue "$first" --output theirs/bug
check 'offers the replay' grep 'ordeal replay bug/bundle' theirs/bug.md
echo '# fixed' >>mine/server.py
check 'a changed file is named, and taken from the cache' says 0 '^changed: .*server.py; .*cache' \
    "$ordeal" replay "$first"
find cache/replay -name '*.layer' -delete
check 'without the cache it is no replay' says 2 'no replay' "$ordeal" replay "$first"
check 'and the first difference is named' grep '^first  *event [0-9]* of the history' said
mv mine gone
check 'a missing file is named' says 3 'kv/client.py.* lacks' "$ordeal" replay "$first"

cd theirs && tar xf bug.tar.gz || exit 99
set -- env
if have 'the recipient is another user' root public-build; then
    chmod 711 "$work"
    chown -R 64321:64321 .
    set -- setpriv --reuid=64321 --regid=64321 --clear-groups --no-new-privs env
fi
check 'the archive replays with an empty cache' says 0 'files are identical' \
    "$@" -i PATH=/usr/bin:/bin HOME="$PWD" "$ordeal" replay bug/bundle
check 'in which nothing has changed' sh -c "! grep changed: '$work/said'"
cd "$work" && mv gone mine && cd mine || exit 99

# ---- secrets ----

export KV_SECRET=declared-secret-1234
echo 'env: {TOKEN: {secret: KV_SECRET}}' >>kv/system.yaml
echo "$KV_SECRET" >kv/token.txt
key=MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7notAKey0
printf '{"key": "-----BEGIN %s KEY-----\\n%s\\n"}' PRIVATE $key >kv/account.json
chmod 600 kv/account.json
check 'a system with a secret runs' says 1 '^violation' run ./kv
check 'and its guest has the secret' says 0 "^$KV_SECRET" \
    "$ordeal" replay --exec "cd '$PWD/kv' && cat token.txt && stat -c %a account.json"
check 'and the modes of files' grep -x 600 "$work/said"
check 'but neither cache nor bundle' \
    not_found -rlaF -e "$KV_SECRET" -e "$key" "$work/cache/replay" "$work/runs"
check 'a replay asks for it' says 3 'set the secret .KV_SECRET' env -u KV_SECRET "$ordeal" replay
sed -i '$d' kv/system.yaml

# ---- an interrupted run ----

"$ordeal" run ./kv --provider deterministic --nemesis none --time 1h --rate 5 >"$work/long" 2>&1 &
until_true grep -q '^load' "$work/long"
kill -TERM $!
wait $!
check 'an interrupted run has a verdict' [ $? = 1 ]
check 'and replays' says 0 'files are identical' "$ordeal" replay

# ---- a crash, and a client in a hidden virtual environment ----

if have 'the core of a crash' gdb; then
    mkdir crashes && cp "$ORDEAL_SRCDIR"/systems/example/*.py crashes/
    printf '%s\n' '#include <unistd.h>' 'static void fall(void) { *(volatile int *)0 = 1; }' \
        'int main(void) { sleep(1); fall(); }' | gcc -g -x c -o crashes/faller -
    python3 -m venv --without-pip crashes/.venv
    echo 'WORD = 1' >"$(echo crashes/.venv/lib/*/site-packages)/in_venv.py"
    sed -i '0,/^import /s//import in_venv\n&/' crashes/client.py
    cat >crashes/system.yaml <<'END'
name: crashes
nodes: 1
ports: [7000]
capabilities: [register]
client: .venv/bin/python client.py
files: {/data/opt/faller: faller, /data/opt/server.py: server.py}
start: exec python3 /data/opt/server.py {address} {client_port} {data}/log {address}
services: {faller: {start: exec /data/opt/faller}}
END
    check 'a service crashes' says 1 'unexpected_exit|crash' run ./crashes --time 2s
    check 'gdb shows where' says 0 '^#0 .*fall ' "$ordeal" replay --gdb n1:crash
fi

# ---- memory ----

cp -r kv hungry
echo "install: python3 -c 'b = b\"x\" * (4 << 30)'" >>hungry/system.yaml
check 'a guest without memory is infra' says 3 'ran out of its [0-9]+ MiB' run ./hungry
check 'and leaves no bundle' [ ! -e "$ORDEAL_OUTPUT/current" ]

# ---- declared requests ----

for protocol in http grpc; do
    [ $protocol = http ] ||
        have gRPC package:protobuf-compiler package:python3-grpcio package:python3-protobuf || continue
    "$ordeal" system new "by-$protocol" --protocol $protocol >/dev/null
    check "requests in $protocol run" says 0 '^passed' run "./by-$protocol" --workload register
    check 'and replay' says 0 'files are identical' "$ordeal" replay
done

# ---- a container image, and a client that needs a package ----

if have 'a container image' package:redis-tools; then
    mkdir boxed
    image_add root /usr/bin/redis-check-rdb # the server, under another name
    mv root/usr/bin/redis-check-rdb root/usr/bin/redis-server
    tar -C root -cf layer.tar .
    image_save boxed/image.tar '{"Entrypoint":["/usr/bin/redis-server"]}' layer.tar
    cat >boxed/system.yaml <<'END'
name: boxed
protocol: redis
nodes: 1
image: ./image.tar
command: [--protected-mode, 'no']
END
    check 'a container image runs' says 0 '^passed' run ./boxed --time 2s
    check 'and its server has a core' says 0 '/core$' "$ordeal" replay --until 2s --core n1
    if have 'gdb reads that core' gdb; then
        check 'with its stack' says 0 'aeMain' gdb -batch -cd at-*/n1.core -x gdbinit -ex backtrace
    fi
fi
done_testing
