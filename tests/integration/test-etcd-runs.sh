#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A system that others wrote, in local nodes: its transactions, watches and
# fenced locks hold under faults, and its bare lock has two holders.  Half a
# minute.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need etcd
need_local_nodes

# Any other file is another version to the harness.
cat >"$work/two.yaml" <<END
name: etcd
other_binary: $(command -v etcd)
END
check_status 'an upgrade without another program is refused' 64 \
    "$ordeal" run register-upgrade --provider local
"$ordeal" run register-upgrade --system "$work/two.yaml" --provider local \
    --window 14s --quiet >"$work/upgrade" 2>&1 &
"$ordeal" gate "$ORDEAL_SRCDIR/tests/integration/etcd-runs.yaml" \
    --provider local --lanes 6 --quiet --format json \
    >"$work/gate.json" 2>"$work/gate.err"
json "$work/gate.json" '"\n".join("%s %s %s" % (r["scenario"],
    a["status"], a["reasons"]) for r in j["rows"]
    for a in r["attempts"][-1:] or [{"status": r["state"], "reasons": r["blocked"]}])' \
    >"$work/rows"

passed() {
    [ "$1" = passed ] && return 0
    echo "$*"
    return 1
}

check 'the whole suite ran' [ "$(wc -l <"$work/rows")" = 8 ]
while read -r scenario status why; do
    case $scenario in *power-cut) have "$scenario" fuse || continue ;; esac
    check "$scenario is as it should be" passed "$status" "$why"
done <"$work/rows"
wait $!
upgraded=$?
check 'a member is upgraded and goes back' \
    sh -c "grep -q 'upgrade .*: confirmed' '$work/upgrade' && [ $upgraded = 0 ] || ! cat '$work/upgrade'"
done_testing
