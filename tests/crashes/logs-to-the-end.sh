#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Logs are checked to their end, or fatal_log is unknown.  Honest logs and SDKs
# make no violation, and a violation names the key that would excuse it.
# The cases run in parallel, each in its own directory.  The points come last.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
need_local_nodes
cd "$work" || exit 99
export ORDEAL_OUTPUT=runs
recorded=$ORDEAL_SRCDIR/tests/released/9d9eafcd/home

# prepare CASE: a correct server, which first runs the script on standard input in /data/log.
prepare() {
    mkdir "$1"
    cp -R --no-preserve=mode "$recorded/faulty" "$1/kv"
    cat >"$1/kv/first.sh"
    sed -i '/^files:/s|}|, /data/opt/first.sh: first.sh}|; /^recovery_s:/s/3/60/
        /^start:/s|exec|cd /data/log; . /data/opt/first.sh; exec|' "$1/kv/system.yaml"
    printf '%s\n' "id: $1" 'workload: {name: register, clients: 1, rate: 30}' 'window: 2s' \
        >"$1/scenario.yaml"
}
# start CASE: runs it in the background, and keeps its output and exit status.
start() { spawn run_case "$1"; }
run_case() {
    cd "$1" || exit
    "$ordeal" run ./scenario.yaml --system ./kv --seed "$ORDEAL_SEED" >out 2>err
    echo $? >status
    "$ordeal" history cat runs/latest >events
}
run() {
    prepare "$1"
    start "$1"
}

# ---- the cases ----

run renamed <<'END'
seq -f 'step %g' 100 >app.log
sleep 1
echo 'BUG: before' >>app.log
mv app.log app.log.1
echo 'BUG: after' >app.log
seq -f 'step %g' 101 300 >>app.log
END
run copied <<'END'
seq -f 'step %g' 100 >app.log
sleep 1
cp app.log app.log.1
sleep 0.3
: >app.log
echo 'BUG: after' >>app.log
seq -f 'step %g' 101 300 >>app.log
END
# All generations have the same size.
run packed <<'END'
for round in 1 2 3; do
    seq -f "step %g" "${round}00" "${round}99" >app.log
    sleep 0.5
    [ ! -e app.log.1.gz ] || mv app.log.1.gz "app.log.$round.gz"
    mv app.log old
    echo "BUG: round $(echo "$round" | tr 123 abc)" >>old
    gzip -n old
    mv old.gz app.log.1.gz
done
END
# Each rotation keeps a log, but not the one that was being read.
run overtaken <<'END'
python3 -S -c '
import os, time
for round in range(20):
    for name in "app.log.1", "app.log":
        with open(name + "new", "w") as log:
            print("round", round, name, file=log)
    os.rename("app.lognew", "app.log")
    os.rename("app.log.1new", "app.log.1")
    time.sleep(0.1)'
END
run names <<'END'
echo 'BUG: space' >'access 1.log'
echo 'BUG: star' >'[*].log'
echo 'BUG: long' >"$(printf '%0200d' 0).log"
for i in $(seq 40); do echo started >"worker-$i.log"; done
echo 'BUG: last' >z.log
END
# 72 MB at once: more than nodes.log keeps.
run flood <<'END'
{ yes "$(printf '%03999d' 0)" | head -n 18000; echo 'BUG: behind the flood'; } >flood
mv flood flood.log
END
# The file is sparse. The window outlasts the test.
prepare endless <<'END'
(sleep 3; truncate -s 2G endless.log) &
END
sed -i '/^window:/s/2s/1h/' endless/scenario.yaml
start endless
run stderr <<'END'
seq -f 'step %g' 300
sleep 1
echo 'panic: the log is corrupt' >/dev/stderr
seq -f 'more %g' 300 | tee /dev/stdout >/dev/null
END
wait

prepare honest <<'END'
echo 'INFO auth: SAML assertion failed validation, client gets 401'
echo 'ERROR the license file is missing'
[ ! -e ../started ] || printf '%s\n' 'ERROR gap after index 7'
touch ../started
python3 -S -c '
import logging
def parse():
    try: int("abc")
    except ValueError: logging.exception("bad request, answering 400")
parse(); parse()'
: >"$ANTITHESIS_SDK_LOCAL_OUTPUT"
END
sed -i '/^import sys/a print("Assertion output will be sent to a file\\n")' honest/kv/client.py
sed -i '/^window:/s/2s/6s/' honest/scenario.yaml
cat >>honest/scenario.yaml <<'END'
nemesis: {start_after: 0s, budget: {nodes_down: all}, faults: [{fault: kill, at: 3s, duration: 100ms}]}
END
start honest
# Two threads have shared a line, and Python has written numbers that JSON lacks.
run sdk <<'END'
assertion() {
    printf '{"antithesis_assert":{"assert_type":"always","hit":true,"message":"%s",' "$1"
    printf '"condition":%s,"details":{"lag":%s}}}' "$2" "$3"
}
{ assertion first true NaN; assertion second false -Infinity; echo; echo; } \
    >"$ANTITHESIS_SDK_LOCAL_OUTPUT"
END
prepare inotify <<'END'
echo 'warning: inotify_add_watch: No space left on device; polling instead'
export BUG=exit
END
sed -i '/^recovery_s:/s/60/3/' inotify/kv/system.yaml
# It exits at the first compare-and-set, so not during the setup of the workload.
sed -i 's/counts.get("write", 0) > 5/"cas" in counts/' inotify/kv/server.py
start inotify
wait

# The flood appears during the last reads, and the host then stalls the driver for a minute.
if [ -n "${ORDEAL_NIGHTLY-}" ]; then
    sed '/^mv/d' flood/kv/first.sh | prepare stalled
    sed -i '/^def attempt/a\    request["last"] = "sweep2" in open("../runs/current/status.json").read()' \
        stalled/kv/client.py
    sed -i '/^def serve/a\    if request["last"] and os.path.exists("flood"): os.rename("flood", "flood.log")' \
        stalled/kv/server.py
    env -C stalled "$ordeal" run ./scenario.yaml --system ./kv >stalled/out 2>stalled/err &
    until grep -qs collect stalled/runs/current/status.json &&
        find stalled -name nodes.log -size +20M | grep -q . || ! kill -0 $!; do
        sleep 0.05
    done
    driver=$(json stalled/runs/current/status.json 'j["pid"]')
    kill -STOP "$driver" && sleep 61 && kill -CONT "$driver"
    wait $!
    echo $? >stalled/status
fi

# ---- the points ----

exits() {
    cat "$1/out" "$1/err"
    [ "$(cat "$1/status")" = "$2" ]
}
# finds CASE TEXT...: the findings are these lines, and no others.
finds() {
    finds_case=$1
    shift
    exits "$finds_case" 1 || return
    json "$finds_case/runs/latest/manifest.json" \
        '"\n".join(sorted(f["signature"].split(": ", 1)[1] for f in j["findings"]))' >found
    printf '%s\n' "$@" | sort | diff - found
}
# steps FILE FROM TO: the log has each of these steps once, in order.
steps() {
    grep -o 'step [0-9]*' "$1" >found
    seq -f 'step %g' "$2" "$3" | diff - found
}
# suspects CASE SIGNATURE...: these are the suspects, in order.
suspects() {
    sed -n 's/^suspect //p' "$1/out" >found
    shift
    printf '%s\n' "$@" | diff - found
}

check 'both ends of a rotation are checked' finds renamed 'BUG: before' 'BUG: after'
check 'and no line is read twice' steps renamed/runs/latest/nodes.log 1 300
check 'a log that is copied and truncated is checked' finds copied 'BUG: after'
check 'and its copy is not read again' steps copied/runs/latest/nodes.log 1 300
check 'the ends of compressed logs are checked' \
    finds packed 'BUG: round a' 'BUG: round b' 'BUG: round c'
check 'and nothing else of them' steps packed/runs/latest/nodes.log 100 399
check 'a log that is rotated away makes the run unknown' exits overtaken 2
check 'and says why' grep '^why .*fatal_log: n1: a log was rotated away' overtaken/out
check 'odd names and many files hide nothing' \
    finds names 'BUG: space' 'BUG: star' 'BUG: long' 'BUG: last'
check 'the bundle has such a file' grep space 'names/runs/latest/nodes/n1/access 1.log'
check 'and each of the small ones' \
    test "$(cat names/runs/latest/nodes/n1/worker-*.log | uniq -c | xargs)" = '40 started'
check 'the line behind a flood is checked' finds flood 'BUG: behind the flood'
check 'logs beyond their limit end the run' exits endless 3
check 'and it names the log' \
    grep '^why .*infra: n1: its logs have 2048 MiB.* endless.log' endless/out
check 'a panic to /dev/stderr is found' finds stderr 'panic: the log is corrupt'
check 'and erases nothing' steps stderr/runs/latest/nodes/n1/faulty.log 1 300
check "a report names the key 'ignore'" grep "^hint .*'ignore' in system.yaml" names/out
check 'but not for a panic about corrupt data' sh -c "! grep \"^hint .*'ignore'\" stderr/out"

check 'an honest log, and a client that prints before its greeting, pass' exits honest 0
check 'a handled exception is a suspect, and so is a new error that no fault explains' \
    suspects honest 'logged error: gap after index #  (once)' \
    "logged exception: ValueError: invalid literal for int() with base #: 'abc' at parse (<string>:#)  (4 times)"
check 'an empty file of assertions is mentioned' grep 'assertions and left it empty' honest/err
check 'assertions that share a line, with infinite numbers, are read' finds sdk second
check 'the limit of inotify excuses no exit' exits inotify 1
check 'and is no full disk' sh -c '! grep no_space inotify/events && grep -q exit inotify/events'
check "an exit names the key 'exits'" grep "^hint .*'exits' in system.yaml" inotify/out
[ -z "${ORDEAL_NIGHTLY-}" ] ||
    check 'a slow host checks a flood to its end, too' finds stalled 'BUG: behind the flood'
done_testing
