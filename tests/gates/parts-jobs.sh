#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The commands of the Kubernetes Jobs in docs/ci, as written,
# with fewer parts and a shorter budget.  A pod is a process namespace with a /tmp
# of its own.  ci-jobs.sh tests the installation that the jobs share.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
need namespaces
cd "$work" || exit 99
jobs=$ORDEAL_SRCDIR/docs/ci
PATH=$ORDEAL_BUILDDIR:$PATH
unset ORDEAL_PROVIDER ORDEAL_OUTPUT

cp -r "$ORDEAL_SRCDIR/tests/raft" raft
chmod -R u+w raft
echo diverge >raft/bug
export SYSTEM="$work/raft" RESULTS="$work/results" PARTS=3 BUDGET=25s

# ---- Kubernetes ----

script() { sed -n '/^            - |$/,/^          [a-z]/ s/^              //p' "$jobs/kubernetes-$1.yml"; }
# pod INDEX: starts it, as $!.
pod() {
    JOB_COMPLETION_INDEX=$1 TMPDIR=$(mktemp -d "$work/XXX") \
        unshare -rpf --mount-proc --kill-child sh -c "$(script parts)" >>"pod-$1.log" 2>&1 &
}
pod_ends() { pod "$1" && wait $!; }
merge_job() { JOB_UID=$1 sh -ec "$(script merge)"; }
# soon COMMAND...: it succeeds while the pod runs.
soon() {
    until "$@" 2>/dev/null; do
        kill -0 $! 2>/dev/null || return 1
        sleep 0.1
    done
}
has_finding() { grep -q '"signatures"' results/parts/1/hunts/*/hunt.json; }
has_begun() { grep -q '"started"' results/parts/2/hunts/*/ledger.jsonl; }

pod 0
check 'the first pod finds the bug' soon has_finding
kill -9 $!
wait $! 2>/dev/null
echo none >raft/bug # no later trial can find it again
check_status 'the killed pod starts again, and succeeds' 0 pod_ends 0
check 'it has continued its part, with the finding' json_is "$(echo results/parts/1/hunts/*/hunt.json)" \
    'j["state"] == "finished" and j["status"] == "violation"'
echo diverge >raft/bug
pod 1
soon has_begun
kill "$(xargs <"/proc/$!/task/$!/children")"
check_status 'an evicted pod fails, so that it starts again' 143 wait $!
check_status 'and then succeeds' 0 pod_ends 1
check_status 'so does the third' 0 pod_ends 2
check_status 'the merging Job fails' 1 merge_job first
merged=$(echo results/hunts/*)
check 'with one finding for the one bug' json_is "$merged/hunt.json" \
    'len(j["findings"]) == 1 and j["findings"][0]["trials"] >= 3'
check_status 'whose bundle is whole' 1 "$ordeal" check "$merged/$(json "$merged/hunt.json" 'j["findings"][0]["bundle"]')"
check_status 'an evicted merging Job can start again' 1 merge_job first
last=$(echo results/hunts/* | tr ' ' '\n' | tail -n 1)
echo none >raft/bug
BUDGET=1s
check_status 'a pod of the next night succeeds' 0 pod_ends 2
check 'it has learned from the merge' grep "\"continues\": \"${last##*/}\"" -r results/parts/3 --include=hunt.json
check_status "last night's parts do not stand in for missing ones" 4 merge_job second
check 'which are named' grep 'parts 1 to 2 of 3 are missing' out

# ---- matrices, which tests/suites/nights.py runs ----

installs() { grep -E 'apt-get|sysctl|ordeal.tar.gz|HOME/ordeal' "$jobs/$1" | sort -u; }
for service in github gitlab; do
    check "$service-parts.yml installs as $service.yml does" [ "$(installs $service-parts.yml)" = "$(installs $service.yml)" ]
done

# ---- a derived gate, whose canaries violate on purpose ----

"$ordeal" system new kv >/dev/null || exit 99
for part in 1 2; do
    "$ordeal" gate ./kv --nemesis crash --part $part/2 --output "gate-$part" >"gate-$part.log" 2>&1
done
check_status 'the parts of a derived gate pass together' 0 "$ordeal" merge gate-1 gate-2 --output gates
check 'and prove a promise' json_is "$(echo gates/gates/*/gate.json)" \
    'j["promises"][0]["cells"]["crash"]["state"] == "proven"'
: >mine.yaml
"$ordeal" merge gate-1 gate-2 --known mine.yaml --output own >/dev/null
check "the merge's advice names its own --known" json_is own/gates/*/gate.json 'j["known_file"] == "mine.yaml"'
for file in gate-?/gates/*/gate.json; do
    cp "$file" saved
    : >"$file"
    check_status "a damaged part's canary is no violation" 4 "$ordeal" merge gate-1 gate-2 --output gates
    cp saved "$file"
done
check 'nothing is left' nothing_left
done_testing
