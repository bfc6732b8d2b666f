#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# defaults.sh CASE [COMMAND...]: a small service with a bug fails under default options, and its
# twin without the bug passes. Each command is 'run' or 'gate'.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "$work" || exit 99
mkdir svc && cp "$ORDEAL_SRCDIR/tests/verdicts/small.py" svc/
name=$1
shift
commands=$*
start='cd /data/opt/binary && exec /usr/bin/python3 -B app.py'

requests() {
    printf 'protocol:\n  name: http\n  requests:\n'
    for workload; do
        echo "    $workload:"
        case $workload in
        register) echo "      read: {path: '/r/{key}', value: /value}
      write: {method: PUT, path: '/r/{key}', json: {value: '{value}'}}" ;;
        counter) echo "      add: {path: '/c/{key}', json: {value: '{value}'}}
      read: {path: '/c/{key}', value: /value}" ;;
        esac
    done
}

one_node() {
    printf '%s\n' 'name: svc' 'binary: .' 'nodes: 1' 'ports: [8080]' \
        "env: {DATA: '{data}', BUG: '{bug}'}" "start: $start"
    requests "$@"
} >svc/system.yaml

with_redis() {
    need package:redis-tools package:python3-redis
    {
        printf '%s\n' 'name: svc' 'binary: .' "env: {DATA: '{data}', URL: '{db.url}', BUG: '{bug}'}" \
            'roles:' '  db: {database: redis}' '  api:' '    ports: [8080]' "    start: $start"
        requests "$@"
    } >svc/system.yaml
}

# try COMMAND BUG [WORD...]: leaves the output in COMMAND-BUG, with the exit status as its last line.
try() {
    own=$1-$2 command=$1
    cp -R svc "svc-$own" && sed -i "s/{bug}/$2/" "svc-$own/system.yaml"
    shift 2
    "${ordeal:?}" "$command" "./svc-$own" --output "runs-$own" "$@" >"$own" 2>&1
    echo "exit $?" >>"$own"
}

ends() {
    cat "$1"
    [ "$(tail -n 1 "$1")" = "exit $2" ]
}

# compare COMMAND...: the user's commands replace these.
compare() {
    for command in ${commands:-$*}; do
        stop=
        [ "$command" = run ] || stop=--stop-on-violation
        spawn try "$command" 1 ${stop:+"$stop"}
        spawn try "$command" 0
    done
    wait
    for command in ${commands:-$*}; do
        check "$command finds the bug" ends "$command-1" 1
        check "and passes its twin" ends "$command-0" 0
        [ "$command" = run ] || check 'without an untested cell' sh -c "! grep -w untested gate-0"
    done
}

# The handler of SIGTERM saves a snapshot that is out of date.
case_sigterm() {
    cat >svc/app.py <<'END'
import os, signal, small
store = small.Store()
def shut_down(*_):
    with small.lock:
        store.checkpoint(store.snapshot if small.BUG else store.state)
        os._exit(0)
signal.signal(signal.SIGTERM, shut_down)
small.serve(store.handle)
END
    one_node register
    compare run gate
}

# A clean shutdown empties the log without a checkpoint, which a small knob hides.
case_knob() {
    cat >svc/app.py <<'END'
import itertools, os, signal, small, sys
store, writes = small.Store(), itertools.count(1)
def shut_down(*_):
    with small.lock:
        store.truncate(0) if small.BUG else store.checkpoint(store.state)
        os._exit(0)
def handle(method, *rest):
    with small.lock:
        result = store.handle(method, *rest)
        if method != "GET" and next(writes) % int(sys.argv[1]) == 0:
            store.checkpoint(store.state)
        return result
signal.signal(signal.SIGTERM, shut_down)
small.serve(handle)
END
    start="$start {checkpoint_every}"
    one_node register
    printf '%s\n' 'tolerates: [crash]' 'knobs: {checkpoint_every: [1000, 1]}' >>svc/system.yaml
    compare gate
}

# Only the endpoint of registers reconnects to Redis.
case_reconnect() {
    cat >svc/app.py <<'END'
import os, small, socket, time, urllib.parse
link = None
def ask(reconnect, *words):
    global link
    with small.lock:
        if link is None and reconnect:
            host = urllib.parse.urlsplit(os.environ["URL"]).hostname
            link = socket.create_connection((host, 6379), 1).makefile("rw")
        if link is None:
            raise ConnectionError("not connected")
        try:
            print(*words, file=link, flush=True)
            line = link.readline().strip()
            if line[:1] in ("", "-"):
                raise ConnectionError(line)
            return None if line in ("$-1", "+OK") else int(link.readline() if line[0] == "$" else line[1:])
        except OSError:
            link = None
            raise
def handle(method, path, body, _):
    key, counter = "".join(path), path[0] == "c"
    reconnect = not (small.BUG and counter)
    try:
        if method == "GET":
            value = ask(reconnect, "GET", key)
            return 200, (value or 0) if counter else value
        return 200, ask(reconnect, "INCRBY" if counter else "SET", key, body["value"])
    except OSError:
        return 503, None
while handle("GET", ["r", "0"], {}, {})[0] != 200:
    time.sleep(0.1)
small.serve(handle)
END
    with_redis register counter
    printf '%s\n' 'recovery_s: 15' 'promises: [independent_workloads]' 'tolerates: [crash]' >>svc/system.yaml
    compare gate
}

# cleanup SECONDS: a timer removes the rows that are live.
cleanup() {
    cat >svc/app.py <<END
import small, threading, time
db = small.Db()
def clean():
    while True:
        time.sleep($1)
        db("DELETE FROM kv WHERE v IS " + ("NOT NULL" if small.BUG else "NULL"))
threading.Thread(target=clean, daemon=True).start()
small.serve(db.handle)
END
}

# Its two workloads have one table, so the twin passes only if their keys differ.
case_timer() {
    cleanup 30
    one_node register counter
    compare gate
    check 'the verdict has the uptime' grep -E '^longest +uptime 7[0-9] s' gate-0
}

# When Redis does not answer within 5 s, a read returns 0.
case_timeout() {
    cat >svc/app.py <<'END'
import os, redis, small
store = redis.Redis.from_url(os.environ["URL"], socket_timeout=5)
def handle(method, path, body, _):
    try:
        if method == "GET":
            return 200, int(store.get(path[1]) or 0)
        return 200, store.incrby(path[1], body["value"])
    except redis.TimeoutError:
        return (200, 0) if small.BUG and method == "GET" else (503, None)
    except redis.RedisError:
        return 503, None
small.serve(handle)
END
    with_redis counter
    compare run gate
}

# Idempotency keys last for 86,400 ms instead of a day. Only a nightly lasts long enough.
case_keys() {
    cat >svc/app.py <<'END'
import small, time
db = small.Db("CREATE TABLE IF NOT EXISTS seen (k TEXT PRIMARY KEY, at REAL)")
def handle(method, path, body, headers):
    if method == "GET":
        return db.handle(method, path, body)
    with small.lock:
        db("BEGIN")
        db("DELETE FROM seen WHERE at < ?", time.time() - (86.4 if small.BUG else 86400))
        if db("INSERT OR IGNORE INTO seen VALUES (?, ?) RETURNING 1", headers["Idempotency-Key"], time.time()):
            db.handle(method, path, body)
        db("COMMIT")
    return 200, None
small.serve(handle)
END
    one_node counter
    printf '%s\n' "  headers: {Idempotency-Key: '{operation}'}" 'remembers: {for: 24h}' >>svc/system.yaml
    spawn try run 0
    spawn try gate 0
    spawn try gate 1 nightly --only '*-none' --stop-on-violation
    wait
    for command in run gate; do
        check "$command passes the twin" ends "$command-0" 0
        check 'and names the gap' grep "^not tested: retries older than .* promises 24 h" "$command-0"
    done
    check 'a nightly finds the bug' ends gate-1 1
}

# A change only delays the timer of a finding.
case_retest() {
    cleanup 2
    one_node counter
    sed -i 's/{bug}/1/' svc/system.yaml
    echo 'tolerates: [pause]' >>svc/system.yaml
    cat >release.yaml <<'END'
id: release
release: true
system: ./svc
provider: local
runs:
  - class: pause
    scenario:
      id: paused
      workload: {name: counter, rate: 40}
      window: 6s
      nemesis: {faults: [{fault: pause, target: one, at: 1s, duration: 1s}]}
END
    check_status 'the bug is found' 1 "$ordeal" gate release.yaml
    cleanup 20
    check_status 'and again when it comes later' 1 "$ordeal" gate release.yaml
}

# A timer that comes before the wall clock has reached its slot arms the same slot again.
case_cron() {
    cat >svc/app.py <<'END'
import contextlib, json, os, small, threading, time, urllib.request
def send(path, **body):
    with contextlib.suppress(OSError):
        urllib.request.urlopen(urllib.request.Request(
            os.environ["AGENT"] + path, json.dumps(body).encode(), {"Content-Type": "application/json"}), timeout=5)
def later(path, **body):
    threading.Thread(target=send, args=[path], kwargs=body, daemon=True).start()
def tick():
    fired = 0
    while True:
        slot = (int(max(time.time(), 0 if small.BUG else fired)) // 2 + 1) * 2
        time.sleep(max(slot - time.time(), 0))
        fired = slot
        later("/scheduled", slot=slot)
def handle(method, path, *_):
    if path[0] == "tasks":
        later("/tasks", task=int(path[1]))
    return 200, None
threading.Thread(target=tick, daemon=True).start()
small.serve(handle)
END
    one_node
    sed -i "s/^env: {/&AGENT: '{downstream.url}', /" svc/system.yaml
    cat >>svc/system.yaml <<'END'
    jobs:
      submit: {method: POST, path: '/tasks/{job}'}
downstream: {job: /task, tick: /slot, every: 2s, promise: at_most_once, lease: 2s, resume: 0s, exclusive: true}
END
    compare run gate
}

"case_$name"
check 'nothing is left' nothing_left
done_testing
