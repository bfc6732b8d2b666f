#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A store under a power cut: safe patterns pass, unsafe ones fail wherever their files lie,
# and files that no cut reaches are named.  Arguments choose the cases; 'aged' runs only then.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "${work:?}" || exit 99

# run_case NAME MODE PATH FAULTS: leaves NAME/status, NAME/out and NAME/events.
run_case() {
    mkdir "$1" && cd "$1" && cp "$ORDEAL_SRCDIR/tests/disk/store.py" . || exit 99
    cat >system.yaml <<END
name: store
nodes: 1
ports: [7000]
files: {/data/opt/store.py: store.py}
start: |
  cd /data/opt; echo \$\$ >store.pid; grep -q x /data/log/*.log || true
  echo starting; until read -r line </data/log/daemon.log; do sleep 0.1; done
  [ -e unpacked.py ] || cp store.py unpacked.py
  exec /usr/bin/python3 -S -m unpacked $2 $3
protocol:
  name: http
  requests:
    register:
      read: {path: '/{key}', value: /value}
      write: {method: PUT, path: '/{key}/{value}'}
END
    cat >cut.yaml <<END
id: cut
workload: {name: register, clients: 1, rate: 60, keys: 4, weights: {read: 1, write: 3}}
window: 5m
nemesis:
  start_after: 0s
  max_concurrent: 2
  budget: {nodes_down: all}
  faults: [{fault: load, rate: none, duration: end, on: {event: ok, nth: 40}}, $4,
    {fault: end-window, on: {fault: power-cut, step: proved_healed}}]
evidence: {operations: 3}
END
    case $1 in
    unseen) set -- python3 "$ORDEAL_SRCDIR/tests/disk/hold-listener.py" ;;
    *) set -- ;;
    esac
    ORDEAL_OUTPUT=runs "$@" "${ordeal:?}" run ./cut.yaml --system . --provider local \
        --seed "$ORDEAL_SEED" >out 2>&1 </dev/null
    echo $? >status
    "$ordeal" history cat runs/cut/2* >events
}

# power POLICY [TRIGGER]: by default, soon after the load has stopped.
power() {
    echo "{fault: power-cut, target: all, policy: $1, on: {${2:-fault: load, after: 1s}}, duration: 100ms}"
}
kill='{fault: kill, on: {fault: load, after: 1s}, duration: 100ms}'

# Each row: name, exit status, mode, path, faults.
grep -E "^($(echo "${*:-[a-z_]*}" | tr ' ' '|')) " >cases <<END
unflushed_in_opt 1 buffered /data/opt/state $(power drop)
flushed_in_opt 0 msync /data/opt/state $(power drop)
in_tmp 1 msync /tmp/state $(power drop)
in_log 1 buffered /data/log/wal $(power drop)
named_log 4 buffered /data/log/wal.log $(power drop)
read_back 1 buffered /data/log/wal.log $kill, $(power drop 'fault: kill, step: proved_healed, after: 1s')
flushed_log 0 msync /data/log/wal.log $kill, $(power drop 'fault: kill, step: proved_healed, after: 1s')
mmap 0 mmap {data}/state $(power keep)
direct 0 direct {data}/state $(power drop)
syncfs 0 syncfs {data}/state $(power drop)
unseen 1 syncfs {data}/state $(power drop)
closed 0 closed {data}/state $(power drop)
rename 1 rename {data}/state $(power drop)
rewrite 1 rewrite {data}/state $(power drop)
killed 1 buffered {data}/state $kill, $(power drop 'file: "*", operation: fsync, when: after, during: restart')
${1:+aged 0 aged /data/state $(power drop 'fault: load, after: 36s')}
END

while read -r name _ mode path faults; do
    spawn run_case "$name" "$mode" "$path" "$faults"
done <cases
wait

exits() {
    cat "$1/out"
    [ "$(cat "$1/status")" = "$2" ]
}
while read -r name status _; do
    check "$name exits with $status" exits "$name" "$status"
    case $name in
    unseen) check 'the loss has a caveat' grep 'syncfs may have flushed' "$name"/runs/cut/2*/summary.md ;;
    named_log) check 'its file is named' grep /data/log/wal.log "$name/out" ;;
    flushed_in_opt)
        check 'only its data is counted' grep -E 'covered_files=1\b' "$name/events"
        check 'nothing has escaped' sh -c "! grep spared $name/events"
        ;;
    esac
done <cases
done_testing
