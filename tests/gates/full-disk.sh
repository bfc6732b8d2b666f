#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A gate whose output disk runs low or fills is infra, and resumes once there is space.
set -u
if [ "${1-}" != --own-mounts ] && "${ORDEAL_SRCDIR:?}/tests/lib/probe" root namespaces >/dev/null; then
    exec unshare --mount "$0" --own-mounts
fi
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need root namespaces local-nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT="$work/disk/runs"
row='{scenario: {id: row, provider: local, workload: {name: quota, clients: 1, rate: 20}, window: 2s}}'
echo "{id: rows, runs: [$row, $row, $row]}" >rows.yaml
mkdir disk
mount -t tmpfs -o size=16g none disk || bail_out 'no tmpfs'

resize() { mount -o "remount,size=$1" disk; }
run_low() { resize 256m; }
fill() { resize 8m && ! cat /dev/zero >disk/filler; }

# gate_and MISHAP: the mishap comes during the load of the first row.
gate_and() {
    "$ordeal" gate ./rows.yaml &
    until grep -qs '"phase": "load"' disk/runs/current/status.json || ! kill -0 $!; do sleep 0.1; done
    "$1"
    wait $!
}

for mishap in run_low fill; do
    rm -rf disk/runs
    check_status "$mishap: the gate is infra" 3 gate_and $mishap
    rm -f disk/filler
    for _ in 1 2; do
        check_status "$mishap: so is a resume without space" 3 "$ordeal" gate --resume last
    done
    check "$mishap: its page names the cause" grep -l 'MiB free' disk/runs/gates/*/report.html
    resize 16g
    check_status "$mishap: with space, the resumed gate passes" 0 "$ordeal" gate --resume last
done
resize 256m
check_status 'a new gate without space is infra' 3 "$ordeal" gate ./rows.yaml
umount disk
check 'nothing is left' nothing_left
done_testing
