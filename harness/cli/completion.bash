# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Completion of ordeal and ordeal-check in bash.
_ordeal() {
    local word=${COMP_WORDS[COMP_CWORD]} words
    if [ "${COMP_WORDS[0]##*/}" = ordeal ]; then
        words=$("${COMP_WORDS[0]}" shell --complete -- \
            "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
    elif [[ $word == -* ]]; then
        words=$("${COMP_WORDS[0]}" --help 2>/dev/null |
            grep -oE '(^|[ ,])--[a-z-]+')
    fi
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
    [[ ${#COMPREPLY[@]} != 1 || ${COMPREPLY[0]} != *= ]] || compopt -o nospace
}
complete -o default -F _ordeal ordeal ordeal-check
