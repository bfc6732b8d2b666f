#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What pods see, and what a kill, a stop, a move and a power cut do to them.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
need_local_nodes
need fuse
cd "${work:?}" || exit 99
pods_project diary sh
cat >diary/ordeal.yaml <<'END'
images: {box: ./image.tar}
client: ''
capabilities: []
workloads: {test: {command: 'true'}}
END

# prints TEXT NODE COMMAND: the lines of its output are joined by commas.
prints() {
    said=$("${ordeal:?}" exec "$2" -- sh -c "PATH=\$PATH:/data/opt/.ordeal; $3" | paste -sd,)
    [ "$said" = "$1" ] || ! echo "it printed: $said"
}
# after FAULT LINES: the fault on n1 adds these lines to the diary.
after() {
    "$ordeal" exec n1 -- sh -c 'until [ -e /data/opt/volumes/scratch/ready ]; do sleep 0.2; done'
    "$ordeal" exec n1 -- sh -c 'rm /data/db/data/inner/diary && sync /data' && "$ordeal" fault inject "$1" --target n1 &&
        "$ordeal" fault heal all || return
    prints "$2" n1 'for try in $(seq 300); do grep -qs start /data/db/data/inner/diary && break
        sleep 0.2; done; cat /data/db/data/inner/diary'
}

check_status 'the manifests come up' 0 "$ordeal" up diary --provider local
"$ordeal" status >/dev/null || bail_out 'no cluster is up'
check 'the init container ran first' prints 'init,start prepared' n1 'in-image cat /data/diary'
check 'the second pod began when the first was ready' prints ready n2 'in-image cat /data/first'
check 'the Job was repeated until it succeeded' prints ready n3 'in-image cat /seen'
check 'a pod knows its names' prints web-1,web-1.all.default.svc.cluster.local,1 n2 \
    'in-image hostname; in-image hostname -f; in-image getent hosts web-1 | wc -l'
check 'a headless Service has all addresses' prints 10.77.0.11,10.77.0.12 n3 \
    'in-image getent ahostsv4 all.default.svc | cut -d" " -f1 | sort -u'
check 'variables are expanded' prints 'http://web-0:correct "horse" $7\@10.77.0.11/$(POD)/$(UNSET)' n1 \
    'in-image sh -c "printf %s \"\$URL\""'
check 'a sidecar has its own' prints 0 n1 'in-side env | grep -c "^POD\|^URL\|PASSWORD"'
check 'files are as they were written' prints "hello {node} \$HOME,two,lines 'here',AP8=,app=\"web\"" n1 \
    'in-image sh -c "cat /settings/greeting; echo; cat /login/text; base64 /login/binary; head -n 1 /login/pod/labels"'

check 'a kill keeps the pod, but not the files of its container' after kill 'start prepared ready used'
check 'a stop makes a new pod, and kills after the grace period' after stop \
    'preStop,term,init,start prepared'
check 'so does a move' after address-change 'preStop,term,init,start prepared'
check '... to a new address' prints 0 n1 'in-image env | grep -c "^IP=10.77.0.11$"'
check 'a power cut runs the init container again, and keeps the emptyDir' after power-cut \
    'init prepared ready used,start prepared ready used'
check_status 'it goes down' 0 "$ordeal" down
check 'only secrets.env has the password' not_found -rl --exclude secrets.env horse cache/imports
done_testing
