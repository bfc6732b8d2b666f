#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal bisect' on local nodes: among 30 commits of the Raft example, one lets
# some leaders answer reads from memory, and two do not build.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
need git
need_local_nodes
mkdir "$work/project" && cd "$work/project" || exit 99
export ORDEAL_CACHE_DIR="$work/cache"

commit() {
    git add kv && git -c user.name=x -c user.email=x@example.org commit -qm "$1" || exit 99
}
git init -q
"$ordeal" system new kv --example raft >/dev/null
commit 'Add the store'
for number in $(seq 30); do
    sed -i '/^def unfinished($/d' kv/storage.py
    echo "# Change $number." >>kv/storage.py
    case $number in
    13 | 14) echo 'def unfinished(' >>kv/storage.py ;;
    17) sed -i -e '/^BATCH_MAX/i FAST = random.random() < 0.6' \
        -e '/Reads go through the log/a\        if FAST and request["function"] == "read": return self.execute(request)' \
        kv/server.py ;;
    esac
    commit "Change $number"
done
cat >stale.yaml <<'END'
id: stale
system: ./kv
provider: local
workload: {name: register, clients: 4, reader_percent: 50, rate: 25, keys: 2, attempt_timeout_ms: 700}
window: 7s
nemesis:
  faults: [{fault: partition, target: primary, at: 1s, duration: 4s}]
END

"$ordeal" bisect stale.yaml --good HEAD~30 --build 'python3 -m py_compile kv/*.py' >answer 2>progress
check 'the bisection succeeds' [ $? = 0 ]
sed 's/^/# /' progress answer
check 'it names the commit' grep '^first bad commit.* Change 17$' answer
check_status 'it ran no commit that does not build' 1 grep -E 'Change 1[34] .(passed|failed|no result)' progress
check_status 'its bundle has the violation' 1 "$ordeal" check "$(sed -n 's/^bundle *//p' answer)"
check 'no worktree is left' [ "$(git worktree list | wc -l)$(ls "$work/cache/worktrees")" = 1 ]
check 'nothing is left' nothing_left
done_testing
