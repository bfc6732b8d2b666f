#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# runtimes.sh ROW...: the rows of the table in docs/SYSTEM.md, "Crashes and assertions".
# Each has variants that crash, and a correct twin with all that looks alike.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/examples/go.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/examples/go.sh"
need_vm
cd "${work:?}" || exit 99
sources=$ORDEAL_SRCDIR/tests/crashes/runtimes
mkdir programs
cp "$sources/ids.py" "$sources/ids.js" "$sources/supervisord.conf" programs
: >expected

# variant NAME HABIT STATUS PATTERN [LINE]: runs $start, with that line in its description.
# A correct twin is also killed. With "old" in its name, the kernel is like one before 6.15.
variant() {
    mkdir "$1"
    printf '%s\n' 'name: ids' "binary: $work/programs" 'nodes: 1' 'ports: [8080]' \
        "packages: [$packages]" "env: {HABIT: $2, HOME: /tmp}" "start: cd /data/opt/binary; $start" \
        'protocol: {name: http, requests: {unique_ids: {generate: {method: POST, path: /, value: /value}}}}' \
        "${5-}" >"$1/system.yaml"
    printf '%s\n' "id: $1" 'system: ./system.yaml' "window: $((seconds + 1))s" \
        'workload: {name: unique_ids, clients: 4, rate: 40}' >"$1/scenario.yaml"
    [ "$3" != 0 ] || echo "nemesis: {budget: {nodes_down: all}," \
        "faults: [{fault: kill, at: $((seconds - 2))s, duration: 200ms}]}" >>"$1/scenario.yaml"
    printf '%s\n' "$1 $3 $4" >>expected
    spawn run_variant "$1"
}
run_variant() {
    cd "$1" || exit
    case $1 in *old*) set -- "$sources/old-kernel.py" ;; *) set -- ;; esac
    "$@" "${ordeal:?}" run ./scenario.yaml --seed "$ORDEAL_SEED" --output runs >out 2>err
    echo $? >status
}
# ended NAME STATUS PATTERN
ended() {
    tail -n 15 "$1/err" "$1/out" "$1/status"
    [ "$(cat "$1/status")" = "$2" ] && grep -qE "$3" "$1/out"
}
# restarted COMMAND: prints a shell loop.
restarted() {
    echo "while :; do $1; sleep 0.1; done"
}

threads() {
    start='exec /usr/bin/python3 -B ids.py' seconds=4
    variant thread-dies thread 1 'fatal_log: .*I/O operation on closed file'
    variant handled correct 0 '^suspect .*logged exception: RuntimeError: circuit breaker is open'
    variant printed handles 0 '^suspect .*logged exception: KeyError'
}

loop() {
    start=$(restarted '/usr/bin/python3 -B ids.py')
    variant loop-exit-0 exit-0 2 'python3 of service ids ended with exit status 0 .* no fault ended it'
    variant loop-old-exit-0 exit-0 2 'python3 of service ids ended with .* no fault ended it'
    variant loop-by-design exit-0 0 '^passed' 'exits: [0]'
    start="($(restarted '/usr/bin/python3 -B ids.py check')) & $start"
    variant loop-correct correct 0 '^passed'
}

cluster() {
    start="exec $(realpath "$(command -v node)") ids.js"
    variant cluster-throws throws 1 'exit status 1, near the log line .TypeError: .* at .*ids.js'
    variant cluster-old-throws throws 1 'TypeError: .* at .*ids.js'
    variant cluster-correct correct 0 '^suspect .*TypeError: a handled error'
    variant cluster-old-correct correct 0 '^passed'
    have cluster-exits linux:6.15 || return 0
    variant cluster-exits exits 2 "or else 'exits: \[3\]'"
}

gunicorn() {
    have gunicorn package:gunicorn || return 0
    packages=gunicorn start='exec gunicorn --bind :8080 --workers 2 --max-requests 70 ids'
    variant gunicorn-correct correct 0 '^passed'
    variant gunicorn-old-correct correct 0 '^passed'
    have gunicorn-crashes linux:6.15 || return 0
    variant gunicorn-exits exit-1 1 '\(gunicorn\) ended, exit status 1' 'exits: []'
    variant gunicorn-segv SIGSEGV 1 '\(gunicorn\) ended, signal 11'
    variant gunicorn-killed SIGKILL 2 'gunicorn of service ids ended with signal 9'
}

supervisord() {
    have supervisord package:supervisor || return 0
    packages=supervisor start='exec supervisord -c supervisord.conf' seconds=14
    variant supervisord-correct correct 0 '^passed'
    have supervisord-crashes linux:6.15 || return 0
    variant supervisord-server exit-0 2 'ended with exit status 0' 'exits: [4]'
    variant supervisord-consumer consumer 2 "or else 'exits: \[4\]'"
    variant supervisord-killed consumer-killed 2 'no fault ended it'
}

jvm() {
    have jvm javac || return 0
    javac -d programs "$sources/Ids.java" || bail_out javac
    packages=default-jre-headless seconds=8 start=$(restarted 'java -Xmx32m -XX:TieredStopAtLevel=1 Ids')
    variant jvm-thread thread 1 'fatal_log: .*IllegalStateException: connection closed'
    variant jvm-exits exits 2 'exit status 3|an unknown status'
    variant jvm-correct correct 0 '^suspect .*NullPointerException: handled'
}

golang() {
    have_go go || return 0
    GOCACHE=$work/go-cache CGO_ENABLED=0 go build -o programs/ids "$sources/ids.go" || bail_out go
    start=$(restarted ./ids)
    variant go-panics panics 1 'panic: connection refused'
    variant go-exits exits 2 'exit status 1|an unknown status'
    variant go-correct correct 0 '^passed'
}

erlang() {
    have erlang package:erlang-base || return 0
    erlc -o programs "$sources/ids.erl" || bail_out erlc
    packages=erlang-base seconds=7
    start=$(restarted 'erl +S 1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput -s ids main')
    variant erlang-fails fails 1 'fatal_log: .*no match of right hand side value .error,enoent'
    variant erlang-exits exits 2 'exit status 3|an unknown status'
    variant erlang-correct correct 0 '^passed'
}

for row; do
    packages=python3 seconds=6
    "$row"
done
wait
while read -r name status pattern; do
    check "$name exits with $status" ended "$name" "$status" "$pattern"
done <expected
check 'nothing is left' nothing_left
done_testing
