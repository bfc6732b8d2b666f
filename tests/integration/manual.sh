#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The pages that a newcomer follows, typed as they stand: every command ends as the
# page says.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need_local_nodes

# A file for each command of a page; a here-document belongs to its command.
split_commands() {
    awk '
        /^```/ { on = $0 == "```sh"; next }
        !on { next }
        end == "" { n++ }
        { print > sprintf("command-%02d", n) }
        end != "" { if ($0 == end) end = ""; next }
        match($0, /<<\047[A-Z]+/) {
            end = substr($0, RSTART + 3, RLENGTH - 3)
        }' "$1"
}

follow() {
    mkdir "$work/$1" && cd "$work/$1" || exit 99
    split_commands "$ORDEAL_SRCDIR/docs/$1.md"
    check "$1 has its commands" [ -e command-08 ]
    for command in command-*; do
        expected=$(sed -n 's/.*# exit status \([0-9]*\)$/\1/p' "$command")
        check_status "$(head -n 1 "$command")" "${expected:-0}" \
            sh "$command" </dev/null
    done
}

unset ORDEAL_OUTPUT ORDEAL_PROVIDER # the pages must work without them
PATH=$ORDEAL_BUILDDIR:$PATH
follow TUTORIAL
follow OWN-SYSTEM
check 'the loss was found by what clients saw' json_is runs/latest/manifest.json \
    'any(c["checker"] == "linearizable" and c["verdict"] == "invalid" for c in j["checkers"])'
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
