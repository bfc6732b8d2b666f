#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What the pod of a job runs (jobs.py):
#
#   job.sh SUITE SYSTEM BUDGET LANES
#
# The first pod of a Job starts a gate, and its replacements resume that gate.  Jobs
# of one suite take turns, so a Job's gate is the newest one since its first start.
#
# The exit status is the gate's, or 143 if the pod was asked to end.
set -u
suite=$1 system=$2 budget=$3 lanes=$4
name=$(basename "$suite" .yaml)
note=$ORDEAL_OUTPUT/.job-$name # "JOB_UID GATE": the newest gate before that Job began

newest_gate() {
    set -- "$ORDEAL_OUTPUT/gates/$name"-[0-9]*/gate.json
    shift $(($# - 1))
    [ ! -e "$1" ] || dirname "$1"
}

mkdir -p "$ORDEAL_OUTPUT" "${TMPDIR:-/tmp}" || exit 3
exec 9>"$note.lock"
flock -n 9 || { echo "waiting for another job's $name" && flock 9; } || exit 3
ordeal recover
ordeal prune --size 7G --failures --yes

uid='' before='' gate=$(newest_gate)
[ ! -e "$note" ] || read -r uid before <"$note"
if [ "$uid" = "$JOB_UID" ] && [ "$gate" != "$before" ]; then
    echo "resuming $gate"
    set -- --resume "$gate"
else
    echo "$JOB_UID $gate" >"$note" && sync "$note" || exit 3
    set -- "$suite" --system "$system" --budget "$budget"
fi

trap 'kill $!; wait; exit 143' TERM
ordeal gate "$@" --lanes "$lanes" &
wait $! && exit
status=$?
text="Ordeal's $name failed in the pod $(uname -n); 'ordeal kubevirt fetch' gets its report"
[ -z "${NOTIFY_URL-}" ] || printf 'url = %s\n' "$NOTIFY_URL" |
    curl -fsS --retry 5 --max-time 60 -K - --json "{\"text\": \"$text\"}"
exit $status
