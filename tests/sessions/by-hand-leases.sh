#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A step that takes longer than a lease ends neither its own fault nor another.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need_local_nodes
check 'a cluster comes up' "$ordeal" up
check 'a fault on the node of the slow step' "$ordeal" fault inject pause --target n1
check 'and one on another node' "$ordeal" fault inject pause --target n2
check 'the slow fault is injected' "$ordeal" fault inject command --target n1 timeout=90s \
    'act=mkdir /run/slow && sleep 65' 'proof=test -d /run/slow' 'heal=rm -rf /run/slow'
"$ordeal" fault facts --format json >"$work/facts.json"
check 'all three are in force' json_is "$work/facts.json" \
    '[f["result"] for f in j["faults"]] == ["confirmed"] * 3'
check 'they heal' "$ordeal" fault heal all
check 'the cluster goes down' "$ordeal" down
check 'nothing is left' nothing_left
done_testing
