# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# 'follow CHAPTER[/ANCHOR]' runs the commands of a chapter of the manual, or of one section, in a
# directory of $work, and stays where they end. A second argument has lines to leave out.
# Source it after tap.sh.
work=${work:?}

# text_of CHAPTER[/ANCHOR]: a section ends at the next one of the second level.
text_of() {
    awk -v wanted="$(echo "$1/" | cut -d / -f 2)" '
        /^## / { anchor = tolower(substr($0, 4)); gsub(/[^a-z0-9 -]/, "", anchor); gsub(/ /, "-", anchor) }
        wanted == "" || anchor == wanted' "$ORDEAL_SRCDIR/docs/${1%/*}.md"
}

# A file for each command; a here-document belongs to its command.
split_commands() {
    text_of "$1" | awk '
        /^```/ { on = $0 == "```sh"; next }
        !on { next }
        end == "" { n++ }
        { print > sprintf("command-%02d", n) }
        end != "" { if ($0 == end) end = ""; next }
        match($0, /<<\047[A-Z]+/) {
            end = substr($0, RSTART + 3, RLENGTH - 3)
        }'
}

follow() {
    mkdir -p "$work/${1#*/}" && cd "$work/${1#*/}" || exit 99
    rm -f command-*
    split_commands "$1"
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
