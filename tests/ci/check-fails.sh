#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# tests/check-all on a build directory with one test and a broken 'ordeal':
# which skips, retries and failures it accepts.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
unset MAKEFLAGS MAKELEVEL ORDEAL_ALLOCDB ORDEAL_PROVIDER

# The test has a name for which tests/allowed-skips lists env:ORDEAL_ALLOCDB.
mkdir -p "$work/build/sanitizers"
cd "$work/build" || exit 99
touch sanitizers/config.status
echo '.DEFAULT: ; @:' >sanitizers/Makefile
cat >Makefile <<'END'
check-rest check-again check-night-machines:
	@sleep 0.05 # the results must be newer than the start of the check
	@ORDEAL_BUILDDIR=$(CURDIR) sh "$(ORDEAL_SRCDIR)/build-aux/tap-driver.sh" \
		--test-name tests/allocdb.sh --log-file t.log --trs-file t.trs -- sh t.sh
	@sed -n 's/^:test-result: \(.*\)/# \1: 1/p' t.trs
	@! grep -qE '^:test-result: (FAIL|ERROR)' t.trs
list-nightly: ; @echo t.sh
list-results: ; @echo t.trs $(FORGOTTEN)
check-driver: program.o
program.o: ; @test -z "$(BREAK_BUILD)"
.DEFAULT: ; @:
END
printf '#!/bin/sh\necho "broken on purpose" >&2\nexit 3\n' >ordeal
chmod +x ordeal

# ends STATUS PATTERN SCRIPT [CHECK]: the result of a check whose test is SCRIPT.
ends() {
    rm -f tried
    printf '. "$ORDEAL_SRCDIR/tests/lib/tap.sh"\n%s\ndone_testing\n' "$3" >t.sh
    "$ORDEAL_SRCDIR/tests/check-all" "$ORDEAL_SRCDIR" "$PWD" "${4:-full}" >output 2>&1
    status=$?
    cat output
    [ "$status" = "$1" ] && grep -q "$2" output
}
refused='^FAIL: not allowed by tests/allowed-skips: .*tests/allocdb.sh'

check 'a listed skip passes' ends 0 ' 0 failed, 1 skipped$' 'need env:ORDEAL_ALLOCDB'
check 'an unlisted skip fails and is named' \
    ends 1 "$refused.*no-such-program" 'need no-such-program'
check 'a skip that is listed for another test fails' \
    ends 1 "$refused" 'unset ORDEAL_ALLOCDB_VECTORS; need env:ORDEAL_ALLOCDB_VECTORS'
check 'a skip of a whole file without a probe fails' \
    ends 1 "$refused" 'echo "1..0 # SKIP no reason"; exit 0'
check 'a failure that is marked TODO fails' \
    ends 1 "$refused" 'echo "not ok $((tap_count += 1)) # TODO later"'
export ORDEAL_ALLOCDB=somewhere
check 'a listed skip fails if the host does not lack the need' \
    ends 1 "$refused" 'unset ORDEAL_ALLOCDB; need env:ORDEAL_ALLOCDB'

if have 'a broken ordeal up fails the check' local-nodes; then
    check 'a broken ordeal up fails the check' \
        ends 1 '^ERROR: .*ordeal up.*broken on purpose' need_local_nodes
fi
mkdir -p cache/images/some
touch cache/images/some/manifest.json
check 'a broken ordeal image path fails the check' \
    ends 1 '^ERROR: .*image path: broken on purpose' 'export ORDEAL_CACHE_DIR=cache; need_image'

second_time='check "it was tried before" test -e tried; touch tried'
check 'a test that needs its retry passes and is named' \
    ends 0 '^unsteady.*tests/allocdb.sh' "$second_time"
check 'it fails the nightly' ends 1 '^FAIL: .*tried before' "$second_time" night
resumed() { (export RESUME=1 && ends 0 ' 0 failed' 'check "it holds" true' night); }
check 'which can be resumed' resumed
check 'and keeps no result that failed' test -z "$(grep '^resumed' output)"
resumed >/dev/null
check 'but one that passed, and says so' grep '^resumed: 1 test' output
check 'a nightly passes' ends 0 ' 0 failed' 'check "it holds" true' night
check 'and keeps no result of the last one' test -z "$(grep '^resumed' output)"
check 'an unlisted skip in the retry fails' \
    ends 1 "$refused" "[ ! -e tried ] || need no-such-program; $second_time"
check 'the quick check passes' ends 0 ' 0 failed' 'check "it holds" true' quick
check 'and fails with its test' ends 1 '^FAIL: .*it holds' 'check "it holds" false' quick
touch stale.trs
export FORGOTTEN='stale.trs missing.trs'
for mode in quick full; do
    check "$mode: a test that no part ran fails, even with an old result" \
        ends 1 ' 2 failed' 'check "it holds" true' $mode
done
unset FORGOTTEN
export BREAK_BUILD=yes
check 'a retry does not hide a failed build' ends 1 'program.o.* Error' "$second_time"

# ci FAILING: .ci/run with a bootstrap in which that part fails; prints what happened.
mkdir -p "$work/tree/.ci"
cp "$ORDEAL_SRCDIR/.ci/run" "$work/tree/.ci"
printf '#!/bin/sh\necho "$1"\n[ "$1" != "$FAILING" ]\n' >"$work/tree/bootstrap"
chmod +x "$work/tree/bootstrap"
ci() {
    { FAILING=$1 "$work/tree/.ci/run"; echo "status $?"; } | xargs
}
check 'CI runs both checks' [ "$(ci none)" = 'check check-full status 0' ]
for part in check check-full; do
    check "also if $part fails" [ "$(ci $part)" = "check check-full failed: $part status 1" ]
done
done_testing
