#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Wall clocks of local nodes: daemons see each fault, other nodes do not, and a
# store that trusts its clock is caught.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

# ahead NODE SECONDS: by the date in an answer of etcd, a program in Go.
ahead() {
    said=$("${ordeal:?}" exec "$1" -- curl -si http://127.0.0.1:2379/version | sed -n 's/^Date: //p')
    off=$(($(date -d "${said:-none}" +%s) - $(date +%s) - $2))
    echo "$said is $off s off"
    [ "${off#-}" -lt 30 ]
}

# daemon NODE NAME PYTHON: runs as a daemon there, and must end with 0.
daemon() {
    "$ordeal" exec "$1" -- sh -c 'svc start "$1" -- python3 -c "$2"
        timeout 30 sh -c "until svc status $1 | grep exited; do sleep 0.1; done"
        cat "/data/log/$1.log"
        svc status "$1" | grep -q "\"exit_status\":0"' sh "$2" "$3"
}
# The semaphores of multiprocessing wait until a time of the wall clock.
waits='import multiprocessing, time
begun = time.monotonic()
multiprocessing.Semaphore(0).acquire(timeout=1)
assert time.monotonic() - begun > 0.9'
# The same for the other timed waits of the C library.  Zeroed locks are valid.
other_waits='import ctypes, signal, threading, time
c, new = ctypes.CDLL(None), lambda: ctypes.create_string_buffer(64)
soon = lambda: (ctypes.c_long * 2)(*divmod(time.time_ns() + 10**7, 10**9))
rw, mutex, own, thread, timer = new(), new(), new(), ctypes.c_ulong(), ctypes.c_void_p()
holder = threading.Thread(target=lambda: (c.pthread_rwlock_wrlock(rw), c.pthread_mutex_lock(mutex)))
holder.start(), holder.join(), c.mtx_lock(own), c.pthread_create(ctypes.byref(thread), None, c.pause, None)
assert {c.pthread_rwlock_timedrdlock(rw, soon()), c.pthread_rwlock_timedwrlock(rw, soon()),
        c.pthread_rwlock_clockrdlock(rw, 0, soon()), c.pthread_rwlock_clockwrlock(rw, 0, soon()),
        c.pthread_mutex_clocklock(mutex, 0, soon()), c.pthread_timedjoin_np(thread, None, soon()),
        c.pthread_clockjoin_np(thread, None, 0, soon())} == {110}
assert c.cnd_timedwait(new(), own, soon()) == c.mtx_timedlock(mutex, soon()) == 4
rang = []
signal.signal(signal.SIGALRM, lambda *_: rang.append(1))
c.timer_create(0, None, ctypes.byref(timer))
c.timer_settime(timer, 1, (ctypes.c_long * 4)(0, 0, *soon()), None)
while not rang: time.sleep(0.01)'

check 'a cluster' "$ordeal" up --system etcd
check 'one clock jumps ahead' "$ordeal" fault inject clock-bump --target n1 step=3600000
check 'Go sees it' ahead n1 3600
check 'on that node alone' ahead n2 0
check 'a process that starts now sees it, by the C library' daemon n1 tells \
    "import time; assert abs(time.time() - $(date +%s) - 3600) < 60"
check 'its waits are not longer' daemon n1 waits "$waits"
check 'nor are those for locks, threads and timers' daemon n1 other-waits "$other_waits"
check 'the heal' "$ordeal" fault heal all
check 'sets it right' ahead n1 0
check 'a clock jumps back' "$ordeal" fault inject clock-bump --target n2 step=-7200000
check 'waits are not shorter' daemon n2 waits "$waits"
check 'its heal' "$ordeal" fault heal all
for fault in clock-strobe clock-drift clock-freeze; do
    check "$fault is proven" "$ordeal" fault inject $fault --target n3
    check 'and its heal' "$ordeal" fault heal all
done
check 'the end' "$ordeal" down

cat >run.yaml <<'END'
id: clock
system: ./kv
workload: {name: register, rate: 40, clients: 3}
window: 7s
nemesis: {faults: [{fault: clock-bump, target: one, step: 60000, at: 1s, duration: 2s}]}
evidence: {faults: 1}
END
"$ordeal" system new kv >out
check 'a store that needs no clock passes' "$ordeal" run run.yaml
sed -i 's/^import sys/import sys, time/
    s/^    def write.*/&\
        if time.time() < getattr(self, "stamp", 0):\
            return\
        self.stamp = time.time()/' kv/server.py
check_status 'one where the later stamp wins loses writes' 1 "$ordeal" run run.yaml
sed -i 's/exec python3/exec env -u LD_PRELOAD python3/' kv/system.yaml
check_status 'a daemon without the library proves nothing' 4 "$ordeal" run run.yaml
check 'and the run says why' grep "reads this host's clock" out err
sed -i 's/exec env -u LD_PRELOAD python3/(env -u LD_PRELOAD setsid sleep 1000 \&); exec python3/' kv/system.yaml
check_status 'nor does a service with one such process' 4 "$ordeal" run run.yaml
check 'the run names it' grep "process 'sleep' reads this host's clock" out err
check 'nothing is left' nothing_left
done_testing
