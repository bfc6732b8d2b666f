#compdef ordeal ordeal-check
# SPDX-License-Identifier: Apache-2.0
# Completion of ordeal and ordeal-check in zsh.
local -a found
if [[ ${words[1]:t} == ordeal ]]; then
    found=($($words[1] shell --complete -- "${(@)words[2,CURRENT]}" 2>/dev/null))
else
    found=($($words[1] --help 2>/dev/null | grep -oE -- '--[a-z-]+'))
fi
compadd -S '' -- ${(M)found:#*=}
compadd -- ${found:#*=} || (( $#found )) || _files
