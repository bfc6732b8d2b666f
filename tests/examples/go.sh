# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# have_go NAME: as 'have NAME go'. A host without Go gets Debian 12's version from
# conda-forge. Source it after tap.sh.
have_go() {
    command -v go >/dev/null && return 0
    have "$1" micromamba || return 1
    need_release go-nocgo=1.19
    PATH=${release:?}/bin:$PATH
}
