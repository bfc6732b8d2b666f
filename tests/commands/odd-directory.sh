#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'watch' and 'recover' take the name of the output directory literally.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
cd "$work" || exit

need_local_nodes

# A hunt counts as running while the process of its file lives.
for name in 'job[1]' 'a\b*?'; do
    mkdir -p "$name/hunts/h"
    sleep 1 &
    printf '{"state":"running","system":"toy","pid":%d,"start_ticks":%d}\n' \
        $! "$(cut -d ' ' -f 22 /proc/$!/stat)" >"$name/hunts/h/hunt.json"
    ORDEAL_OUTPUT=$name timeout 20 "$ordeal" watch >seen 2>&1
    check 'watch finds a hunt' grep -q '^hunt toy' seen
    wait
done

# killed OUTPUT: leaves the bundle of a run whose driver was killed.
killed() {
    "$ordeal" run register-crash-restart --provider local -o "$1" >run.out 2>&1 &
    until grep -qs '"load"' "$1/current/status.json" || ! kill -0 $!; do sleep 0.1; done
    kill -KILL $! "$(json "$1/current/status.json" 'j["pid"]')"
    wait
}
export ORDEAL_OUTPUT="$work/job[1]"
for output in "$ORDEAL_OUTPUT" "$ORDEAL_OUTPUT/gates/g/calibration"; do
    killed "$output"
    bundle=$(readlink -f "$output/current")
    check 'recover succeeds' "$ordeal" recover
    check "and finishes the run in ${output#"$work"/}" \
        json_is "$bundle/manifest.json" 'j["status"] == "infra"'
done

# A calibration ends the window of its run with SIGUSR1.
"$ordeal" run register-crash-restart --provider local -o calibrated >run.out 2>&1 &
until grep -qs '"load"' calibrated/current/status.json || ! kill -0 $!; do sleep 0.1; done
kill -USR1 $!
wait
check 'its report speaks of no signal' grep 'the calibration is complete' calibrated/latest/summary.md
check '--output makes a working directory without space irrelevant' env -u ORDEAL_OUTPUT -C /proc \
    "$ordeal" run replica --nemesis none --time 1s --output "$work/elsewhere"
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
