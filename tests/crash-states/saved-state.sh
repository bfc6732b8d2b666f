#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The saved state of a finding: its archive, its script, its scenario and its bug report.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need local-nodes fuse package:python3
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs TOKEN="it's a long secret"

# Each start adds a journal. The repair of an empty one is not atomic.
cat >journal.py <<'END'
assert os.environ["PASSWORD"].startswith("it's")
os.chdir(sys.argv[1])
journals = sorted(name for name in os.listdir() if name.startswith("journal."))
if not journals:
    os.posix_fallocate(os.open("spare", os.O_CREAT | os.O_WRONLY), 0, 8 << 20)
for name in journals + [f"journal.{len(journals)}"]:
    fd = os.open(name, os.O_CREAT | os.O_RDWR)
    if os.pread(fd, 1, 0) == b"\0":
        sys.exit(f"can't read `{name}`: $(bad) header")
    os.ftruncate(fd, 512)
    os.write(fd, b"magic " + b"of the journal")
END

# Each start checks the mtimes that the first one set, saw and flushed.
cat >mtimes.py <<'END'
old = os.path.join(sys.argv[1], "old")
def mtimes():
    return str([os.stat(old + name).st_mtime_ns for name in ("", "/set", "/written")])
if not os.path.islink(old + ".times"):
    os.mkdir(old)
    files = [os.open(old + name, os.O_CREAT | os.O_WRONLY) for name in ("/set", "/written")]
    for fd in files:
        os.write(fd, b"x")
    os.utime(files[0], ns=(0, 10**18 + 1))
    os.symlink(mtimes(), old + ".times")
    for fd in files:
        os.fsync(fd)
assert os.readlink(old + ".times") == mtimes()
END

# record FAULT...: runs that schedule, and links its bundle as ./bundle.
record() {
    printf '%s\n' 'id: case' 'provider: local' 'system: ./kv' 'window: 30s' \
        'workload: {name: register, clients: 2, rate: 40}' 'nemesis:' '  start_after: 0s' \
        '  max_concurrent: 3' '  budget: {nodes_down: all}' '  faults:' >case.yaml
    printf '    - {duration: 100ms, %s}\n' "$@" >>case.yaml
    echo '    - {fault: end-window, on: {fault: last, step: healed}}' >>case.yaml
    sed -i "/^wal.truncate/r $work/mtimes.py" kv/server.py
    seeded run run ./case.yaml --record-disks
    ln -s "$(realpath runs/latest)" bundle
}
twice() {
    sed -i "/^wal.truncate/r $work/journal.py" kv/server.py
    sed -i '/^files:/d' kv/system.yaml
    set_key binary server.py
    set_key start 'exec python3 -S /data/opt/binary/server.py {data}'
    set_key env '{PASSWORD: {secret: TOKEN}}'
    record 'fault: kill, on: {event: ok, nth: 10}' \
        'fault: kill, label: a, on: {file: journal.*, operation: create, when: after}' \
        'fault: kill, label: last, on: [{fault: a}, {file: journal.*, operation: truncate, when: after, same_file: true}]'
    cp -RH bundle unsaved
    step save crash-states bundle --save
    step issue report bundle --issue --output issue
    TOKEN='magic of the journal' step secret report bundle --issue --output secret
    [ -z "${ORDEAL_NIGHTLY-}" ] || step again run bundle/state/scenario.yaml --stop-on-violation
    sed -i 's/sys.exit(f"can/print(f"can/' kv/server.py
    [ -z "${ORDEAL_NIGHTLY-}" ] || step fixed run bundle/state/scenario.yaml
}
loss() {
    sed -i '/os.fsync(wal/d' kv/server.py
    set_key tolerates '[crash, power]'
    record 'fault: power-cut, label: last, policy: drop, on: {event: ok, nth: 30}'
    step shrink shrink bundle --time "$([ "${ORDEAL_NIGHTLY-}" ] && echo 40s || echo 1s)" --lanes 1 --format json
}
start twice
start loss
wait

# plain [VARIABLE=VALUE...] COMMAND...: runs it without the environment of this test.
plain() {
    env -i PATH=/usr/bin:/bin TOKEN="$TOKEN" "$@"
}
lacks() {
    ! "$@"
}
state=twice/bundle/state

check "'same_file' skips the older journal" grep 'truncate db/journal.1' twice/bundle/faults.jsonl
check 'the signature has the last error, and the former one has not' json_is twice/bundle/manifest.json \
    '[f["former"] for f in j["findings"] if f["signature"].endswith("(bad) header")] ==
    ["unexpected_exit: faulty, exit status 1"]'
check 'the state is saved' exits twice/save 0
check 'with both crashes' grep 'After its restart, n1 was killed after: truncate db/journal.1' $state/README.txt
check 'and holes for zeros' [ "$(gzip -dc $state/data.tar.gz | wc -c)" -lt 1000000 ]
check 'without the secret' lacks grep -r 'long secret' $state/
check 'its scenario hits the same file twice' grep same_file $state/scenario.yaml
if [ "${ORDEAL_NIGHTLY-}" ]; then
    check 'and fails alike' grep '^found.*(bad) header' twice/again.out
    check 'but passes with the fix' exits twice/fixed 0
fi

mkdir "it's here"
tar -C "it's here" -xf twice/issue.tar.gz
check 'the bug report names the script' grep issue/restart.sh twice/issue.md
check 'and has the scenario' env -C "it's here/issue" "${ordeal:?}" plan ./crash.yaml
check_status 'the script shows the failure with the program of the report' 1 plain "it's here/issue/restart.sh"
check_status 'but not with the fixed one' 0 plain TIMEOUT=2 $state/restart.sh
check_status 'nor without a program' 2 plain BINARY=absent $state/restart.sh
check_status 'nor if it exits for another reason' 2 plain BINARY=journal.py $state/restart.sh
check_status 'nor without the secret' 2 env -u TOKEN $state/restart.sh
mkdir denied && ln -s /bin/false denied/bwrap
check_status 'nor without a sandbox' 2 plain PATH="$work/denied:/usr/bin" $state/restart.sh
check 'for which it names the need' grep 'user namespaces' "$work/out"
check 'data with a secret stay out of a report' grep 'data.tar.gz is left out' twice/secret.md
tar -tf twice/secret.tar.gz >list
check 'and out of its archive' lacks grep data.tar.gz list

mkdir small
# shellcheck disable=SC2016 # for the inner shell
check 'a full disk leaves the bundle as it was' unshare -rm sh -ec '
    mount -t tmpfs -o size=16m none small
    cp -R twice/unsaved small/bundle
    cat /dev/zero >small/filler || :
    cp "it'\''s here/issue/system/server.py" twice/kv
    "$1" crash-states small/bundle --save 2>&1 | grep "No space left"
    diff -r twice/unsaved small/bundle' sh "$ordeal"

check 'a shrink saves the state of a loss' json_is loss/shrink.out \
    '{"archive", "script", "scenario"} <= set(j["saved_state"])'
state=$(cd loss && realpath "$(dirname "$(json shrink.out 'j["saved_state"]["archive"]')")")
check 'and says what was lost' grep 'n1: lost.*db/wal' "$state/README.txt"
check_status 'its script shows the wrong read' 1 plain "$state/restart.sh"
check_status 'but not without the client' 2 plain TIMEOUT=1 CLIENT_DIR=small "$state/restart.sh"
check 'nothing is left' nothing_left
done_testing
