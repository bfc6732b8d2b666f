#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The recipes of docs/CI.md pass on the example system, and fail with Ordeal's
# finding on a copy that forgets writes.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
# shellcheck source=tests/lib/page.sh
. "$ORDEAL_SRCDIR/tests/lib/page.sh"
# shellcheck source=tests/examples/go.sh
. "$ORDEAL_SRCDIR/tests/examples/go.sh"
page=CI/in-pytest-and-go-test

# start DIRECTORY COMMAND SED: runs that command of the page beside its files, whose
# first lines name them. SED changes the server.
start() (
    mkdir "${work:?}/$1" && cd "$work/$1" || exit 99
    ordeal system new kv >out
    sed -i "$3" kv/server.py
    text_of "$page" | awk '/^```/ { name = ""; if ($0 ~ /python|go/) { getline; name = $2 } }
        name != "" { print >name }'
    split_commands "$page"
    sh "$2" >out 2>&1 </dev/null
    echo $? >status
)

# ended DIRECTORY STATUS VERDICT: the suite's exit status, and that of both of its runs.
ended() {
    cat "$work/$1/out"
    [ "$(cat "$work/$1/status")" = "$2" ] || return 1
    [ "$(find "$work/$1/runs" -name summary.md -exec head -qn 1 {} + | grep -c "^# $3:")" = 2 ]
}

suites=
start_both() {
    suites="$suites $1"
    spawn start "$1-good" "$2" ''
    spawn start "$1-bad" "$2" 's/self.values\[key\] = value/pass/'
}
if have pytest package:python3-pytest; then start_both pytest command-01; fi
if have_go 'go test'; then start_both go command-02; fi
wait
for suite in $suites; do
    check "$suite passes" ended "$suite-good" 0 passed
    check "$suite fails on a violation" ended "$suite-bad" 1 violation
    check "$suite shows it" grep -i 'not linearizable' "$work/$suite-bad/out"
done
done_testing
