#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Where the tracer steps aside, and what its own end means.
set -u
# shellcheck source=tests/functions/lib.sh
. "${ORDEAL_SRCDIR:?}/tests/functions/lib.sh"

build() { gcc -g -pthread "$@" -o ids/server ids/server.c || bail_out 'the server does not compile'; }
start() { sed -i "s|^start:.*|start: $1|" ids/system.yaml; }
spared() { run 1s '' && grep "$1" record/unmeasured.txt && [ ! -e record/lcov.info ]; }
# failed_by_itself TEXT: the run names the cause, and blames nobody.
failed_by_itself() { grep "$1" out err && json_is runs/latest/manifest.json 'not j["findings"]'; }

build -s
check 'a stripped program is not measured' spared 'server has no symbols'
check_status 'and cannot be held' 3 run 5s '{fault: kill, at: 1s, on: {function: next_id}}'
check 'which the run says' failed_by_itself 'server has no symbols'
build -fsanitize=leak
check 'nor is one with a sanitizer' spared 'server is built with a sanitizer'

build
check_status 'a pattern must match' 3 run 5s '{fault: kill, at: 1s, on: {function: "no_*"}}'
check 'which the run says' failed_by_itself "no function matches 'no_\*'"
check 'a kill at a function passes' run 6s \
    '{fault: kill, target: event, at: 1s, duration: 100ms, on: {function: "next_*"}}'
check 'and is proven' all_proven 1
check_status 'the end of the tracer is no finding' 3 run 6s \
    '{fault: command, at: 1s, duration: 1s, heal: "true", proof: "false", act: "for p in /proc/[0-9]*; do ! grep -qx ordeal-tracer $p/comm || kill -KILL ${p##*/}; done"}'
check 'but a failure of Ordeal' failed_by_itself 'the tracer of ids on n1 ended'
check_status "the program's own SIGTRAP is still a crash" 1 run 4s '' --knob counter=crashes --quiet

if have 'a debugger can trace the program itself' gdb; then
    start 'exec gdb -batch -ex "handle SIGPIPE pass nostop" -ex run --args server fixed'
    check 'a debugger can trace the program itself' spared 'gdb uses ptrace'
fi
start 'exec python3 -c "import subprocess; subprocess.run([\\"server\\"])"'
check 'another runtime is not measured' spared 'python.* is the runtime of another language'

start 'exec server fixed'
build -static
check 'a static program in C is measured' run 1s ''
check 'without its C library' listed never export_all recover
check_status 'it cannot get a clock fault' 64 \
    "$ordeal" plan ./ids --nemesis clock-bump --provider local
check 'which the plan says' grep 'linked statically' out err
check 'nothing is left' nothing_left
done_testing
