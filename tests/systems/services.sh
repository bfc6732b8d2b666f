#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A system with further services: each starts, logs and is hit under its own name.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

"${ordeal:?}" system new kv >out
cp kv/system.yaml kv/plain.yaml
cat >>kv/system.yaml <<'END'
services:
  ticker:
    start: echo ticking on {node}; while date +%s >/tmp/t && mv /tmp/t /tmp/ticker; do sleep 0.1; done
    stop: echo stopping the ticker
  twin:
    start: while date +%s >/tmp/w && mv /tmp/w /tmp/twin; do sleep 0.1; done
    nodes: [n1]
    hit_by_default: true
END

# states_are NODE TEXT: svc's state and number of starts of each service.
states_are() {
    states=$("$ordeal" exec "$1" -- sh -c 'for s in kv ticker twin; do svc status $s; done' |
        sed 's/.*"state":"\([a-z]*\)".*"starts":\([0-9]*\).*/\1\2/' | xargs)
    echo "states: $states"
    [ "$states" = "$2" ]
}
# hits STATES FAULT...: the states on n1 while the fault is active.
hits() {
    expected=$1
    shift
    "$ordeal" fault inject "$@" --target n1 && states_are n1 "$expected" && "$ordeal" fault heal all
}
# says TEXT COMMAND...: the command fails with this text.
says() {
    text=$1
    shift
    ! "$@" >said 2>&1 && grep -F -- "$text" said && return 0
    cat said
    return 1
}

check 'a cluster starts' "$ordeal" up --system ./kv
check 'with all services' states_are n1 'running1 running1 running1'
check 'on their nodes alone' states_are n2 'running1 running1 none0'
check 'kill hits the named service' hits 'running1 exited1 running1' kill service=ticker
check 'pause hits the named service' hits 'running1 stopped2 running1' pause service=ticker
check 'stop hits the named service' hits 'running1 exited2 running1' stop service=ticker
check 'kill hits the default services' hits 'exited1 running3 exited1' kill
check 'pause hits the main service' hits 'stopped2 running3 running2' pause service=main
check 'stop hits all' hits 'exited2 exited3 exited2' stop service=all
check 'the heal starts all' states_are n1 'running3 running4 running3'
check 'the target "all" means the nodes of the service' sh -c '
    "$1" fault inject kill service=twin --target all && "$1" status | grep "kill n1, service twin" &&
    "$1" fault heal all' sh "$ordeal"
check 'an unknown service is refused' says 'there are: kv, ticker, twin, main, all' \
    "$ordeal" fault inject kill service=tocker
check 'a node without the service is refused' says 'does not run on n2' \
    "$ordeal" fault inject kill service=twin --target n2

# ahead EXPRESSION: waits until the services' clocks satisfy it.
ahead() {
    "$ordeal" exec n1 -- timeout 30 sh -c "
        until ticker=\$(cat /tmp/ticker) twin=\$(cat /tmp/twin); [ \$(($1)) = 1 ]; do sleep 0.1; done"
}
check 'a clock fault names a service' "$ordeal" fault inject clock-bump step=7200000 service=ticker --target n1
check 'and spares the others' ahead 'ticker - twin > 3600'
check 'it heals' "$ordeal" fault heal all
check 'a clock fault names none' "$ordeal" fault inject clock-bump step=7200000 --target n1
later=$(($(date +%s) + 3600))
check 'and hits the whole node' ahead "ticker > $later && twin > $later"
check 'it heals too' "$ordeal" fault heal all

check 'pause hits all' "$ordeal" fault inject pause service=all --target n1
# The timer reads its lease again when its sleep ends.  The driver may renew it.
check 'the lease runs out' "$ordeal" exec n1 -- timeout 30 sh -c '
    until svc status ordeal-heal-pause | grep "\"exit_status\":3"; do
        echo 0 >/run/ordeal-heal-pause.lease
        timer=$(svc status ordeal-heal-pause | sed "s/.*\"pid\":\([0-9]*\).*/\1/")
        kill $(grep -l "^PPid:.$timer\$" /proc/[0-9]*/status | cut -d/ -f3)
        sleep 0.2
    done'
check 'and the timer resumes all' states_are n1 'running3 running4 running4'
check 'the logs name the service' sh -c '"$1" logs | grep "n2 *ticker.log *ticking on n2"' sh "$ordeal"
check 'the cluster ends' "$ordeal" down

# ---- a process that the main service starts and restarts ----

cp /bin/sleep kv/worker
cat >kv/supervised.yaml <<'END'
name: kv
client: python3 client.py
capabilities: [register]
files: {/data/opt/server.py: server.py, /data/opt/worker: worker}
ports: [7000]
start:
  - while :; do /data/opt/worker 600; done &
  - exec python3 /data/opt/server.py {address} {client_port} {data}/log {address}
services: {child: {process: worker}}
END
# has KEY VALUE SVC_WORD...: svc's answer on n1 has the value.
has() {
    key=$1 value=$2
    shift 2
    "$ordeal" exec n1 -- svc "$@" | grep "\"$key\":${value}[,}]"
}
pid_of() {
    "$ordeal" exec n1 -- svc "$@" | sed 's/.*"pid":\([0-9]*\).*/\1/'
}
check 'a supervising daemon starts' "$ordeal" up --system kv/supervised.yaml --nodes 1
main=$(pid_of status kv) worker=$(pid_of branch kv worker)
check 'pause names its child' "$ordeal" fault inject pause service=child --target n1
check 'which is stopped' has state '"stopped"' branch kv worker
check 'alone' has processes_stopped 1 status kv
check 'and resumed' sh -c '"$1" fault heal all | grep confirmed' sh "$ordeal"
check 'kill names its child' sh -c '"$1" fault inject kill service=child --target n1 | grep confirmed' sh "$ordeal"
check 'which is gone' "$ordeal" exec n1 -- test ! -e "/proc/$worker"
check 'while the daemon runs on' has pid "$main" status kv
check 'the heal leaves the restart to it' sh -c '"$1" fault heal all | grep confirmed' sh "$ordeal"
check 'stop cannot name it' says "only 'kill' and 'pause'" "$ordeal" fault inject stop service=child
check 'kill of all services includes it' "$ordeal" fault inject kill service=all --target n1
check 'as a part of the main service' has state '"none"' branch kv worker
check 'that cluster ends' "$ordeal" down

cat >run.yaml <<'END'
id: services
system: ./kv
workload: {name: register, rate: 40, clients: 3}
window: 5s
nemesis:
  faults:
    - {fault: stop, service: ticker, target: n2, at: 500ms, duration: 500ms}
    - {fault: kill, service: twin, target: one, at: 2s, duration: 500ms}
evidence: {faults: 2}
END
check 'a run passes' "$ordeal" run run.yaml
check 'the record names the service' grep '"nodes":\["n1"\].*"service":"twin".*"n1/twin"' runs/latest/faults.jsonl
check 'the journal names it' grep -a '"service":"ticker"' runs/latest/undo.journal
check 'the bundle has its log' grep 'ticking on n2' runs/latest/nodes/n2/ticker.log
check 'the output of its stop' grep 'stopping the ticker' runs/latest/nodes/n2/stop.log
check 'and its status' json_is runs/latest/nodes/n2/ticker.svc-status.json 'j["starts"] == 2'

printf 'services: {side: {start: sleep 3; kill -SEGV $$}}\n' | cat kv/plain.yaml - >kv/crashes.yaml
check_status 'the crash of a further service is a violation' 1 \
    "$ordeal" run register-control --system kv/crashes.yaml --window 10m --stop-on-violation
check 'which names it' grep 'unexpected_exit: n.: service side: .*signal 11' "$work/out"

sed 's/service: twin/service: tween/' run.yaml >bad.yaml
check 'a plan refuses an unknown service' says "no service 'tween'" "$ordeal" plan bad.yaml
sed 's/fault: kill/fault: clock-bump/' run.yaml >bad.yaml
check 'and the clock of one service on a machine' says 'share one clock' \
    "$ordeal" plan bad.yaml --provider libvirt

# described TEXT YAML: with these lines the system fails with the text.
described() {
    printf '%b\n' "$2" | cat kv/plain.yaml - >kv/other.yaml
    says "$1" "$ordeal" system test kv/other.yaml --nodes 1
}
check 'a service that exits at the start is quoted' \
    described "service 'a' exited; its log ends: no config" 'services: {a: {start: echo no config; exit 3, ports: [7001]}}'
check 'also where a setup waits for it' \
    described "service 'a' exited; its log ends: no config" 'services: {a: {start: echo no config}}\nsetup: sleep 400'
check 'an unknown key' described "service 'a': unknown key 'prots'" 'services: {a: {start: x, prots: [1]}}'
check 'a process with a command' described "unknown key 'start'" 'services: {a: {process: x, start: x}}'
check 'no start' described "service 'a': 'start' must be" 'services: {a: {stop: x}}'
check 'a name that is a path' described 'a name begins with a letter' 'services: {../a: {start: x}}'
check 'a reserved name' described 'reserved' 'services: {all: {start: x}}'
check 'a node that is none' described "'nodes' must be a list" 'services: {a: {start: x, nodes: [m1]}}'
check 'too few nodes' described 'runs on n2' 'nodes: 1\nservices: {a: {start: x, nodes: [n2]}}'
check 'too many ports' described 'all services together' "services: {a: {start: x, ports: [$(seq -s, 31)]}}"
check 'too many services' described 'at most 7' 'services: {a: 1, b: 1, c: 1, d: 1, e: 1, f: 1, g: 1, h: 1}'
done_testing
