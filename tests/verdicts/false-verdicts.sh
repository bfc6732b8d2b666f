#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Whole runs whose verdict depends on logs, on the host or on an error table.
# false-verdicts.sh [PART...] runs only those parts.  The last four parts do not
# ignore starvation, so nothing else may run on the host.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

# raft BUG FAULTS: both bugs need messages that arrive late.
raft() {
    cp -r "$ORDEAL_SRCDIR/tests/raft" "$1"
    chmod -R u+w "$1"
    echo "$1" >"$1/bug"
    sed -i 's/RAFT_BUG=/RAFT_SNAPSHOT_EVERY=40 &/' "$1/system.yaml"
    cat >"$1.yaml" <<END
id: $1
system: ./$1
workload: {name: register, clients: 12, rate: 60, stay: 1}
window: 30s
links: {delay: 40ms}
nemesis: {start_after: 1s, interval: 3s, faults: [$2]}
END
    "${ordeal:?}" run "./$1.yaml" --stop-on-violation
}

part_task_dies() {
    check_status 'an exception that ends a task is a violation' 1 \
        raft task-dies '{fault: pause, target: primary, duration: 1500ms}'
    check 'with its stack in the first lines' sh -c 'head -n 12 out | grep "| .*in on_answer"'
}

part_panic_install() {
    check_status 'a failed assertion is a violation' 1 \
        raft panic-install '{fault: kill, target: one-backup, duration: 1500ms}'
    check 'with its text' grep "^why .*AssertionError: snapshot is out of date' at on_install" out
    check 'and its stack in the first lines' sh -c 'head -n 12 out | grep "| .*in on_install"'
}

part_quota() {
    cat >quota.yaml <<'END'
id: quota
system: {name: etcd, arguments: [--quota-backend-bytes, "65536"]}
workload: {name: set, clients: 16, rate: 400}
window: 5s
END
    check_status 'etcd at its space quota has no violation' 3 "$ordeal" run ./quota.yaml
    check 'the quota is named' grep '^why .*space quota' out
}

part_missed_bug() {
    check_status 'a run that misses its planted bug does not pass' 4 \
        "$ordeal" run reservation_contention-control --window 2s --bug stale-read
}

part_dies_paused() {
    "$ordeal" system new dies >out
    # What 'setup' starts is no part of the daemon, so a pause leaves it running.
    cat >>dies/system.yaml <<'END'
setup: >-
  setsid sh -c 'until svc status dies | grep -q state.:.stopped; do sleep 0.2; done;
  sleep 1; svc signal dies KILL' >/dev/null 2>&1 &
END
    cat >dies.yaml <<'END'
id: dies
system: ./dies
workload: {name: register, clients: 3, rate: 40}
window: 7s
nemesis: {faults: [{fault: pause, target: n2, at: 1s, duration: 3s}]}
END
    "$ordeal" run ./dies.yaml >out 2>err
    check 'a daemon that dies while paused leaves no dirt, and does not pass' json_is runs/latest/manifest.json \
        'j["status"] == "unknown"'
    check 'and its death is named' grep 'n2: service dies ended with signal 9 .* during pause' runs/latest/summary.md
}

# The nodes' disks are on a tmpfs of this test, which is full for a second.
part_full_disk() {
    small=$(mktemp -d /tmp/full.XXXXXX)
    check_status 'a full disk of the host is infra' 3 unshare --map-root-user --mount sh -c '
        mount -t tmpfs -o size=300m small "$2" || exit 99
        { until grep -qs "\"phase\": *\"load\"" runs/full/*/*/status.json; do sleep 0.2; done
          cat /dev/zero >"$2/all"; sleep 1; rm "$2/all"; } &
        TMPDIR=$2 "$1" run reservation_contention-control --output runs/full --window 5s --rate 200
        status=$?
        kill $! 2>/dev/null
        exit $status' sh "$ordeal" "$small"
    rmdir "$small"
    check 'with the measurement' grep "^why .*the host's disk was full" out
}

part_not_starved() {
    "$ordeal" system new quits >out
    cat >insert.py <<'END'
def quit_under_load():
    import time
    while not REGISTERS.values:
        time.sleep(0.1)
    time.sleep(1)
    os._exit(1)
threading.Thread(target=quit_under_load).start()
END
    sed -i '/^REGISTERS = /r insert.py' quits/server.py
    echo 'recovery_s: 3' >>quits/system.yaml
    check_status 'an exit on a calm host is a violation' 1 \
        env -u ORDEAL_IGNORE_STARVATION "$ordeal" run register-control --system ./quits --nodes 1 --window 4s
    check 'of unexpected_exit' grep '^why .*unexpected_exit' out
}

# starve OUTPUT: in the background, ten busy loops for each CPU once that run has its load.
starve() {
    {
        timeout 60 sh -c 'until grep -qs "\"phase\": *\"load\"" "$1"/*/*/status.json; do sleep 0.2; done' sh "$1"
        for _ in $(seq $((10 * $(nproc)))); do
            setsid -w timeout 6 sh -c 'while :; do :; done' &
        done
        wait
    } &
}

# ends_under_load NAME LAST [FIRST]: a system that runs the Python statement FIRST at its first
# write, and LAST 3 s later.
ends_under_load() {
    "$ordeal" system new "$1" >out
    cat >insert.py <<END
def end_under_load():
    import time
    while not REGISTERS.values:
        time.sleep(0.1)
    ${3-}
    time.sleep(3)
    $2
threading.Thread(target=end_under_load).start()
END
    sed -i '/^REGISTERS = /r insert.py' "$1/server.py"
    echo 'recovery_s: 3' >>"$1/system.yaml"
}

part_starved_segv() {
    ends_under_load segv 'os.kill(os.getpid(), 11)'
    starve runs/segv
    check_status 'SIGSEGV on a starved host is a violation' 1 \
        env -u ORDEAL_IGNORE_STARVATION "$ordeal" run register-control --system ./segv --nodes 1 --window 7s --output runs/segv
    wait
    check 'the host was starved' json_is runs/segv/latest/analysis.json 'j["evidence"]["host"]["starved_seconds"] > 1'
}

# The server cannot start on its data, and says nothing.
part_starved_start() {
    "$ordeal" system new broken >out
    sed -i '/^REGISTERS = /a if REGISTERS.values: os._exit(67)' broken/server.py
    printf '%s\n' 'id: broken' 'system: ./broken' 'provider: local' 'nodes: 1' 'window: 6s' 'workload: register' \
        'nemesis: {start_after: 0s, budget: {nodes_down: all}, faults: [{fault: kill, at: 3s, duration: 100ms}]}' >broken.yaml
    starve runs/broken
    check_status 'an exit at each start on a starved host is a violation' 1 \
        env -u ORDEAL_IGNORE_STARVATION "$ordeal" run broken.yaml --output runs/broken
    wait
}

part_own_load() {
    ends_under_load spins 'os._exit(1)' \
        "os.system('for i in \$(seq $((10 * $(nproc)))); do timeout 5 sh -c \"while :; do :; done\" & done')"
    check_status "a system's own load does not excuse its exit" 1 \
        env -u ORDEAL_IGNORE_STARVATION "$ordeal" run register-control --system ./spins --nodes 1 --window 7s
}

# A watchdog ends the daemon when its work takes too long.
part_starved() {
    "$ordeal" system new dog >out
    cat >insert.py <<'END'
def watchdog():
    import time
    while True:
        wall, cpu = time.monotonic(), time.thread_time()
        while time.thread_time() < cpu + 0.2:
            pass
        if time.monotonic() - wall > 1.2 and REGISTERS.values:
            os._exit(1)
        time.sleep(0.3)
threading.Thread(target=watchdog).start()
END
    sed -i '/^REGISTERS = /r insert.py' dog/server.py
    echo 'recovery_s: 3' >>dog/system.yaml
    starve runs/dog
    check_status 'an exit on a starved host is infra' 3 \
        env -u ORDEAL_IGNORE_STARVATION "$ordeal" run register-control --system ./dog --nodes 1 --window 8s --output runs/dog
    wait
    check 'with the measurement' grep '^why .*unexpected_exit: the host was starved' out
    check 'and is a suspect' grep '^suspect excused: unexpected_exit' out
    check 'the node that stays down is excused too' grep '^why .*availability: the host was starved' out
}

[ $# -gt 0 ] || set -- task_dies panic_install quota missed_bug dies_paused full_disk not_starved \
    starved_segv starved_start own_load starved
for part; do
    "part_$part"
done
done_testing
