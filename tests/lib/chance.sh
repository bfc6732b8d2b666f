# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154 # $work and $ordeal are tap.sh's
# For races that no trigger can force.  A trial is a command that returns 0 if it has found
# the bug, 1 if it has missed it, and 2 for a false alarm or a run without a verdict.

# check_rate NAME PERCENT RUNS TRIAL...: one point.  A trial finds the bug with a chance of at
# least PERCENT, so RUNS trials must reach the binomial bound of chance.py.  They stop once
# they have.  Each gets its own $trial_seed.
check_rate() {
    rate_name=$1 rate_runs=$3 rate_hits=0 rate_tried=0
    rate_least=$(python3 -B "$ORDEAL_SRCDIR/tests/lib/chance.py" "$3" "$2")
    [ "$rate_least" -gt 0 ] || bail_out "$1: $3 runs are too few for a chance of $2 %"
    shift 3
    check "$rate_name" rate_is_reached "$@"
    note "found in $rate_hits of $rate_tried runs; $rate_least of $rate_runs are required"
}
rate_is_reached() {
    while [ "$rate_hits" -lt "$rate_least" ]; do
        [ "$rate_tried" -lt "$rate_runs" ] || return 1
        trial_seed=$((ORDEAL_SEED * 1000 + (rate_tried += 1)))
        "$@" </dev/null
        case $? in
        0) rate_hits=$((rate_hits + 1)) ;;
        1) ;;
        *) return 1 ;;
        esac
    done
}

# run_shows PATTERN CHECKERS ARGUMENT...: a trial of 'ordeal run'.  It has found the bug if its
# output, $work/trial.out, matches PATTERN.  Only CHECKERS ('a|b') may report a violation.
run_shows() {
    trial_pattern=$1 trial_checkers=$2
    shift 2
    "$ordeal" run "$@" --seed "$trial_seed" --output "$work/runs" >"$work/trial.out"
    trial_status=$?
    cat "$work/trial.out"
    # With --bug, a miss is 'insufficient' for that reason alone.
    if [ "$trial_status" = 4 ] && json_is "$work/runs/latest/manifest.json" "len(j['reasons']) == 1 and
        [e['name'] for e in j['evidence'] if not e['ok']] == ['planted_bug_found']"; then
        return 1
    fi
    [ "$trial_status" -le 1 ] && json_is "$work/runs/latest/manifest.json" \
        "{c['checker'] for c in j['checkers'] if c['verdict'] == 'invalid'} <=
            set('$trial_checkers'.split('|'))" || return 2
    grep -qE -e "$trial_pattern" "$work/trial.out"
}
