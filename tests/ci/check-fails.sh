#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# tests/run in a small tree with its own table: what fails, what is kept, and what is ended.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
unset ORDEAL_BUILD ORDEAL_NIGHTLY ORDEAL_PROVIDER ORDEAL_SEED

mkdir -p "$work/tree/tests/ci" "$work/tree/build" "$work/tree/.ci" "$work/tree/packaging"
cp "$ORDEAL_SRCDIR/packaging/find-commit" "$work/tree/packaging"
cp "$ORDEAL_SRCDIR/.ci/run" "$work/tree/.ci"
(cd "$ORDEAL_SRCDIR/tests" && cp -R lib run runner tidy.sh "$work/tree/tests")
cd "$work/tree" || exit 99
output=$work/output # outside the sources
printf '%s\n' 'env:LISTED t.sh' 'env:OTHERS other.sh' >tests/allowed-skips
printf '%s\n' 'all: ; @:' 'broken: ; @false' >build/Makefile
printf '#!/bin/sh\necho "broken on purpose" >&2\nexit 3\n' >build/ordeal
touch tests/t.sh
chmod +x build/ordeal tests/t.sh

table() { printf '%s\n' "$@" >tests/table; }
script() {
    printf '#!/bin/sh\n. "$ORDEAL_SRCDIR/tests/lib/tap.sh"\n%s\n%s\ndone_testing\n' \
        'echo "$ORDEAL_TEST_DIR" >>directories' "$1" >tests/t.sh
}
# ends STATUS PATTERN SCRIPT [ARGUMENT...]: the runner's result if t.sh is SCRIPT.
ends() {
    expected=$1 pattern=$2
    script "$3"
    shift 3
    tests/run --cores 2 "$@" >"$output" 2>&1
    status=$?
    cat "$output"
    [ "$status" = "$expected" ] && grep -q "$pattern" "$output"
}
holds='check "it holds" true'

# ---- results ----

table '[check a]' 'tests/t.sh 1 5' '[nightly b]' 'tests/t.sh 1 5 SIZE=large word'
check 'a failed point fails' ends 1 '^0 passed, 1 failed, 0 skipped$' \
    'touch "$work/evidence"; check "it was tried before" test -e tried; touch tried'
check 'it is not retried' [ "$(wc -l <build/directories)" = 1 ]
check 'it proves no claim' grep FAIL build/tests/t.trs
log=$(sed -n 's/^ *log: //p' "$output") kept=$(sed -n 's/^ *directory: //p' "$output")
check 'a pass has its times' ends 0 '^PASS .* s wall .* s CPU  a:tests/t.sh$' "$holds"
check 'the last line counts' [ "$(tail -n 1 "$output")" = '1 passed, 0 failed, 0 skipped' ]
check 'it proves a claim' grep -x ':global-test-result: PASS' build/tests/t.trs
check 'its directory is gone' [ ! -e "$(tail -n 1 build/directories)" ]
check 'the directory of the failure stays' ls "$kept"/*/evidence
check 'so does its log' grep '^not ok 1' "$log"
check 'a resumed run leaves out a pass' ends 0 'without 1 tests' "$holds" --resume
check 'and says where it passed' grep '^passed at commit .* with seed 1: a:tests/t.sh' "$output"
echo 'int x;' >product.c
check 'but not a pass of other sources' ends 0 'without 0 tests' "$holds" --resume
check 'a run without a build passes' ends 0 '^1 passed' "$holds" --no-build
check 'but its programs may be of other sources' ends 0 'without 0 tests' "$holds" --resume
check 'an exit status fails' ends 1 'exit status 3' 'echo ok; echo 1..1; exit 3'
check 'a resumed run repeats a failure' ends 1 'exit status 3' 'echo ok; echo 1..1; exit 3' --resume
check 'a signal fails' ends 1 'signal 9' 'kill -9 $$'
check 'the costs are those of the last pass' ends 0 '^   1   5 *[0-9.]* *2 .* a:tests/t.sh$' '' --costs
check 'and are summed up' grep '^1 of 2 rows are measured: they are booked at 1.7 core-minutes' "$output"
# Without a wait by its parent, the kernel drops a process's time, as at the end of a PID namespace.
unwaited='python3 -c "
import os, signal, time
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
if os.fork() == 0:
    while time.process_time() < 4:
        pass
else:
    try:
        os.wait()
    except ChildProcessError:
        pass
"'
check 'the CPU time of a killed node counts' ends 0 '^PASS .* s wall  *[1-4]\.. s CPU' "$holds; $unwaited"
check 'an early exit fails' ends 1 'planned none' "$holds; exit 0"
check 'a test without points fails' ends 1 'no points' ''
check 'a failure that is marked TODO fails' ends 1 '1 failed' \
    'echo "not ok $((tap_count += 1)) # TODO later"'
check 'a point without a command fails' ends 1 'not ok 1' 'check "test 1 = 2"'
check 'a mistyped command fails' ends 1 'chek: .*not found' "$holds; chek it false"
check 'so does a point in a subshell' ends 1 '1 failed' "$holds; (check it false) >/dev/null"
check "a write to /dev/stderr keeps the log" ends 1 '| # tests/t.sh, ORDEAL_SEED' \
    'check it false; echo warning >/dev/stderr'
check 'the directory is short enough for clusters of any user' ends 0 '^1 passed' \
    'base=$TMPDIR/ordeal-65534; check short [ ${#base} -lt 32 ]'

# ---- seeds and names ----

check 'the check has a fixed seed' ends 0 'commit .*, seed 1,' \
    'check seed [ "$ORDEAL_SEED,${ORDEAL_NIGHTLY-}" = 1, ]' t.sh
nightly='echo "$ORDEAL_SEED" >>seeds; check row [ "$ORDEAL_NIGHTLY $SIZE $1" = "1 large word" ]'
for name in nightly b b:t.sh; do
    check "$name selects the nightly row" ends 0 '^1 passed' "$nightly" $name
done
check 'a night has the same seed' [ "$(sort -u build/seeds)" = 1 ]
export ORDEAL_SEED=7
check 'a given seed is used' ends 0 'seed 7,' 'check seed [ "$ORDEAL_SEED" = 7 ]' b
check 'a row passes with it' ends 0 'seed 7,' "$holds" b
check 'no search has a given seed' ends 2 'unset ORDEAL_SEED' '' --time 1s
unset ORDEAL_SEED
check 'that is no pass with its own seed' ends 0 'without 0 tests' "$holds" b --resume
check 'an unknown name is refused' ends 64 "no tier, shard or test 'c'" '' c

table '[check a]' 'tests/t.sh 1 5' 'tests/t.sh 1 5 x:1' 'tests/t.sh 1 5 x:1 y' 'tests/t.sh 1 5 ORDEAL_SEED=9'
# lists NAMES ARGUMENT...
lists() {
    expected=$1
    shift
    [ "$(tests/run --list "$@" | sed 's/.*t.sh *//' | paste -sd,)" = "$expected" ]
}
check 'a test selects all its rows' lists ',x:1,x:1 y,ORDEAL_SEED=9' t.sh
check 'an argument selects those that begin with it' lists 'x:1,x:1 y' 'a:t.sh x:1'
for variant in x:1 'x:1 y' ORDEAL_SEED=9; do
    check "--exact selects $variant alone" lists "$variant" --exact "a:t.sh $variant"
done
check 'or the row without arguments' ends 0 '^1 passed' 'check none [ $# = 0 ]' --exact t.sh
check 'a row is repeated with its seed' ends 0 '^3 passed' \
    'check seed [ "$ORDEAL_SEED" = 9 ]' --repeat 3 't.sh ORDEAL_SEED=9'
check 'until it fails' ends 1 '^1 passed, 1 failed' \
    'check first mkdir once' --repeat 5 't.sh x:1 y'
check 'a failure names its row' grep -F "ORDEAL_SEED=1 tests/run --exact 'a:tests/t.sh x:1 y'" "$output"

# ---- searches ----

table '[nightly b]' 'tests/t.sh 1 5' '[search b]' 'tests/t.sh 1 5 SIZE=large word' \
    '[search only]' 'tests/t.sh 1 5 SIZE=large word 2'
check "a shard's name selects its tests" lists '' b
check 'or else its searches' lists 'word 2' only
check 'a search ends with its budget' ends 0 ' 0 failed' "$nightly" search:b --time 1s
rm build/seeds
third="$nightly"'; check third [ "$(wc -l <seeds)" != 3 ]'
check 'or at its first failure' ends 1 '^5 passed, 1 failed' "$third" search:b --time 2h
check 'each round has a fresh seed' [ "$(sort -u build/seeds | grep -cvx 1)" = 3 ]
failing=$(tail -n 1 build/seeds)
advice=$(sed -n '/add this row to \[nightly b\]/ { n; p; }' "$output")
same_seed="check seed [ \$ORDEAL_SEED,\$SIZE = $failing,large ]"
check 'a resumed search keeps the seed that failed' ends 0 '^1 passed' "$same_seed" search:b --resume
table '[nightly b]' "$advice"
check 'the printed row is a test with that seed' ends 0 '^1 passed' "$same_seed" b
table '[check a]' 'tests/t.sh 1 5'

# ---- skips ----

refused='skip not allowed'
check 'a listed skip passes' ends 0 ' 0 failed, 1 skipped$' 'need env:LISTED'
check 'an unlisted skip fails' ends 1 "$refused.*no-such-program" 'need no-such-program'
check 'unless any is accepted' ends 0 ' 1 skipped' 'need no-such-program' --any-skip
check 'which a resumed run does not take for a pass' ends 1 "$refused" 'need no-such-program' --resume
check 'a skip in other words fails' ends 1 "$refused" 'echo "ok $((tap_count += 1)) # Skipped: x"'
check 'a skip that is listed for another test fails' ends 1 "$refused" 'need env:OTHERS'
check 'a skip without a probe fails' ends 1 "$refused" 'echo "1..0 # SKIP no reason"; exit 0'
export LISTED=yes
check 'a listed skip fails if the host meets the need' \
    ends 1 "$refused" 'unset LISTED; need env:LISTED'
if have 'a broken ordeal up is no skip' local-nodes; then
    check 'a broken ordeal up is no skip' ends 1 'ordeal up.*broken on purpose' need_local_nodes
fi
mkdir -p build/cache/images/some
touch build/cache/images/some/manifest.json
check 'a broken ordeal image path is no skip' \
    ends 1 'image path: broken on purpose' 'export ORDEAL_CACHE_DIR=cache; need_image'

# ---- processes ----

daemon='setsid -f sh -c "echo \$\$ >pid; exec sleep 600"; until [ -s pid ]; do sleep 0.1; done'
daemon_gone() { [ -s build/pid ] && [ ! -e "/proc/$(cat build/pid)" ] && rm build/pid; }
soon() {
    for _ in $(seq 600); do
        if "$@"; then return; else sleep 0.1; fi
    done
    return 1
}
script "$daemon; sleep 600"
for signal in TERM KILL; do
    tests/run >"$output" 2>&1 &
    soon test -s build/pid
    kill -$signal $!
    wait $!
    check "a run fails after SIG$signal" [ $? != 0 ]
    check 'the daemon of its test ends' soon daemon_gone
done
table '[check a]' 'tests/t.sh 1 0.05'
check 'a test that hangs and ignores SIGTERM fails' \
    ends 1 'timed out after 3 s' "trap '' TERM; $daemon; sleep 600"
check 'its daemon is gone' daemon_gone
check 'a test that leaves a daemon fails' ends 1 'left processes running: sleep' "$daemon; $holds"
check 'that daemon is gone' daemon_gone

# ---- cores ----

# No visitor leaves before $1 have come.
visit='visit() {
    echo 1 >>visits
    until [ "$(grep -cx 1 visits)" -ge "$1" ]; do sleep 0.1; done
    sleep 0.3
    echo -1 >>visits
}'
peak() { awk '(n += $1) > most { most = n } END { print most }' build/visits && rm build/visits; }
table '[check a]' "$(seq -f 'tests/t.sh 0.6 1 %g' 5)"
check 'five tests of 0.6 cores pass' ends 0 '^5 passed' "$visit; check visit visit 3"
check 'three ran at a time on two cores' [ "$(peak)" = 3 ]
table '[check a]' 'tests/t.sh all 1 x' 'tests/t.sh 0.1 1 y' 'tests/t.sh 8 1 z'
check 'tests that fill the host pass' ends 0 '^3 passed' "$visit; check visit visit 1"
check 'each ran alone' [ "$(peak)" = 1 ]
table '[check a]' 'tests/t.sh 2 5 OTHER' 'tests/t.sh idle 5 IDLE'
policy='check policy sh -c "chrt -p $$ | grep SCHED_$1"'
check 'an idle test runs beside a full host, at the lowest priority' \
    ends 0 '^2 passed' "$visit; visit 2; $policy"
rm build/visits
table '[check a]' 'tests/t.sh idle 5 x' 'tests/t.sh all 1 y'
check 'it also passes with a test that needs the host' ends 0 '^2 passed' "$visit; check visit visit 1"
check 'but not beside it' [ "$(peak)" = 1 ]
table '[check a]' 'tests/t.sh 0.5 1'
check 'nested cases free their slots, however they end' ends 0 '^1 passed' \
    "$visit; for _ in 1 2 3 4; do spawn exit 1; spawn exec true; spawn visit 2; done; wait; $holds"
check 'two ran at a time on half a core' [ "$(peak)" = 2 ]

# ---- the table ----

table '[check a]' 'tests/t.sh 1 5 +broken'
check 'a failed build fails' ends 1 '1 tests did not run' "$holds"
table '[check a]' 'tests/t.sh 1'
check 'a short row is refused' ends 64 'table:2: expected TEST CORES MINUTES' ''
table '[check a]' 'tests/t.sh 1 5' 'tests/tidy.sh 1 5'
touch tests/ci/helpers
check_status 'tidy accepts a whole table' 0 env ORDEAL_SRCDIR="$PWD" tests/tidy.sh table
mv tests/t.sh tests/ci/new.sh
touch tests/ci/test-new.c
check_status 'tidy refuses another' 1 env ORDEAL_SRCDIR="$PWD" tests/tidy.sh table
for line in 'tests/ci/new.sh is in no row' 'test-new is in no row' 'tests/t.sh is listed but'; do
    check "it says: $line" grep "$line" "$work/out"
done
xargs rm -rf <build/directories

# ci FAILING: .ci/run with a bootstrap that fails for that tier; prints what happened.
printf '#!/bin/sh\necho "$*,"\n[ "${2:-check}" != "$FAILING" ]\n' >bootstrap
chmod +x bootstrap
ci() {
    { FAILING=$1 bash .ci/run; echo "status $?"; } | xargs
}
check 'CI runs two tiers' [ "$(ci none)" = 'check, check ci, status 0' ]
for tier in check ci; do
    check "also if $tier fails" [ "$(ci $tier)" = "check, check ci, failed: $tier status 1" ]
done
done_testing
