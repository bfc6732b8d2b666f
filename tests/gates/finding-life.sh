#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# On three machines, a candidate is refused, refused again with a lucky seed, fixed, and released.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
need git
cd "$work" || exit 99

commit() {
    git add kv release.yaml && git -c user.name=t -c user.email=t@t.test commit -qm "$1"
}
gate() {
    "$ordeal" gate ./release.yaml --provider "${ORDEAL_PROVIDER:-libvirt}" --seed "$1" --output runs
}

git init -q .
"$ordeal" system new kv --example raft >/dev/null
echo "fatal: ['log checksum mismatch']" >>kv/system.yaml
echo 'tolerates: [crash]' >>kv/system.yaml
cat >release.yaml <<'END'
id: release
release: true
system: ./kv
runs:
  - scenario:
      id: restarts
      workload: {name: register, clients: 3, rate: 20}
      window: 6s
      nemesis:
        start_after: 1s
        interval: 10s
        faults:
          - {fault: kill, target: one-backup, duration: 1s, weight: 9}
          - {fault: pause, target: one-backup, duration: 1s}
END
# The bug needs a restart, and a lucky seed draws the pause.
sed -i '/^start:/a\  - mkdir {data}/seen || echo log checksum mismatch;' kv/system.yaml
commit 'Check the log at a restart'
[ "${ORDEAL_PROVIDER:-}" = local ] ||
    check 'an image with Python' "$ordeal" image build --packages python3

check_status 'the candidate is refused' 1 gate 1
check_status 'and again with a lucky seed' 1 gate 10
sed 's/^/# /' out
check 'with which its row passes' grep -q '| passed | \[restarts]' runs/gates/*/summary.md
sed -i '/seen/d' kv/system.yaml
commit 'Fix the check of the log'
check_status 'the fix is released' 0 gate 1
sed 's/^/# /' out
check 'after retests' grep -q 'passes showed the fix' runs/gates/*/summary.md
check 'nothing is left' nothing_left
done_testing
