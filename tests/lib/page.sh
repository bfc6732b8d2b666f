# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# 'follow PAGE' runs the commands of a page of the manual in $work/PAGE, and stays
# where they end. A second argument is a line of the page that the caller has already run.
# Source it after tap.sh.
work=${work:?}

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
    mkdir -p "$work/$1" && cd "$work/$1" || exit 99
    rm -f command-*
    split_commands "$ORDEAL_SRCDIR"/docs/*/"$1.md"
    check "$1 has its commands" [ -e command-03 ]
    for command in "$PWD"/command-*; do
        [ $# = 2 ] && grep -qxF -e "$2" "$command" && continue
        expected=$(sed -n 's/.*# exit status \([0-9]*\)$/\1/p' "$command")
        check_status "$(head -n 1 "$command")" "${expected:-0}" sh "$command" </dev/null
        directory=$(sed -n '1s/^cd //p' "$command")
        cd "${directory:-.}" || exit 99
    done
}

unset ORDEAL_OUTPUT ORDEAL_PROVIDER ORDEAL_VERBOSE # the pages must work without them
PATH=$ORDEAL_BUILDDIR:$PATH
