#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Users' own workloads in whole runs: the manual's example, test commands, a
# generator, a stock model, and a checker on a stock workload.
# At night also through shell, gate and hunt.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
cd "$work" || exit

need_local_nodes

"$ordeal" system new kv >/dev/null
cat >kv/generator.sh <<'END'
read -r line && echo '{"protocol":1}'
while read -r line; do
    case $line in
    *'"next"'*) n=$((${n:-0} + 1)) && [ "$n" != "$1" ] || exit 3
        echo '{"function":"write","args":{"key":1,"value":'$n'}}' ;;
    *'"final"'*) echo '[{"function":"read","args":{"key":1}}]' ;;
    *) echo '[]' ;;
    esac
done
END
cat >>kv/system.yaml <<'END'
nodes: 1
workloads:
  register:
    checker: |
      grep -q '"f":"read".*"final":true' &&
      echo '{"verdict":"invalid","witnesses":[{"anomaly":"bad luck","text":"<b>"}]}'
  generated: {generator: sh generator.sh 0, model: cas-register}
  dies: {generator: sh generator.sh 5, model: cas-register}
END
mkdir suite
cat >suite/system.yaml <<'END'
name: suite
nodes: 1
ports: [7000]
recovery_s: 5
start: exec busybox httpd -f -p {client_port} -h /etc
workloads:
  tolerant:
    command: busybox nc -w 1 $ORDEAL_HOST $ORDEAL_PORT || exit 75; sleep 0.1
    inconclusive: [75]
  strict:
    command: >
      busybox nc -w 1 {address} {client_port} || { echo 'FAIL: TestConnect'; echo bye; exit 1; };
      sleep 0.1
  waits: {command: 'echo $$ >pid; exec sleep 100'}
  hangs: {command: sleep 100, timeout: 500ms}
END

# start SYSTEM WORKLOAD OPTION...: runs in the background, as most time is waiting.
start() { spawn run_case "$@"; }
run_case() {
    system=$1 name=$2
    shift 2
    "$ordeal" run "./$system" --workload "$name" --clients 2 -o "$name" "$@" >"$name.out" 2>&1
    echo $? >"$name.status"
}

# ended WORKLOAD STATUS TEXT
ended() {
    [ "$(cat "$1.status")" = "$2" ] && grep -qF "$3" "$1.out" && return 0
    cat "$1.out"
    return 1
}

for name in register generated dies; do start kv $name --nemesis none --time 1s; done
start suite hangs --nemesis none --time 1s
for name in tolerant strict; do start suite $name --nemesis kill --time 6s; done
"$ordeal" run ./suite --workload waits --nemesis none -o waits >waits.out 2>&1 &
waits=$!
until [ -s suite/pid ] || ! kill -0 $waits; do sleep 0.2; done
kill $waits
# shellcheck source=tests/lib/page.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/page.sh"
follow WORKLOADS/your-own-invariant
cd "$work" || exit
wait

check 'a signal ends the test command, and starts no other' \
    json_is waits/latest/analysis.json 'j["operations"]["unknown"] == 1'
check 'its process is gone' [ ! -e "/proc/$(cat suite/pid)" ]
check 'a generator with a stock model passes' ended generated 0 passed
check 'a generator that dies gives unknown' ended dies 2 'the generator ended'
check 'a test that tolerates outages passes' ended tolerant 0 passed
check 'a test that fails is a violation' ended strict 1 'failed test'
check 'JUnit quotes its output' grep -q 'FAIL: TestConnect' strict/latest/junit.xml
check 'a test that hangs gives unknown' ended hangs 2 'did not end within'
check 'a stock workload takes a checker' ended register 1 'bad luck'
check 'its witness stays text' grep -q '&lt;b&gt;' register/latest/report.html
check_status 'check repeats the recorded verdict' 1 "$ordeal" check register/latest
check 'and says so' sh -c "'$ordeal' check register/latest | grep -q 'as the run recorded it'"
check_status 'a history alone is unknown' 2 "$ordeal" check register/latest/history.ordeal
check_status '--program replaces the recorded verdict' 0 "$ordeal" check register/latest \
    --program 'echo "{\"verdict\":\"valid\"}"'
check_status 'check needs no program for a failed test' 1 "$ordeal" check strict/latest/history.ordeal

if [ -n "${ORDEAL_NIGHTLY:-}" ]; then
    sed -i '/^  waits/d' suite/system.yaml
    check_status 'system test runs each workload' 3 "$ordeal" system test ./suite
    check 'and names the one that hangs' sh -c "'$ordeal' system test ./suite | grep -q 'MISSING.*hangs'"
    printf '%s\n' 'up ./kv --provider local' 'put 1 2' finish >session
    check_status 'finish runs the checker' 1 "$ordeal" shell session
    sed -i '/^  hangs/d; /^  strict/,$d' suite/system.yaml
    echo 'tolerates: [crash]' >>suite/system.yaml
    check_status 'a gate takes a test command' 0 "$ordeal" gate ci --system ./suite --provider local -o gate
    check 'and proves its promise' json_is "$(find gate -name gate.json | head -n 1)" \
        'j["promises"][0]["cells"]["crash"]["state"] == "proven"'
fi
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
