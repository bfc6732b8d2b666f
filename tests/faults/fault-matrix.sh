#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The matrix of faults: every fault of the registry by hand on three virtual
# machines.  A row each: its effect is proven, its heal is proven, healing
# twice is harmless; with the proof.  A fault that has no row here fails.  Then
# the process that holds the cluster is killed between the steps of faults, and
# recovery proves that nothing is left.  Each death has up to three faults in force, one of them
# at a step that ORDEAL_SEED chooses, and needs a new cluster.  So the seed also chooses a fifth
# of the deaths.  --only-deaths has them all (about ten minutes).  --all-deaths has each fault
# alone at each step, which takes hours.
#
#   fault-matrix.sh [--only-deaths | --all-deaths] [FAULT...]     only these
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm

deaths_only=
case ${1-} in --only-deaths | --all-deaths) deaths_only=$1 && shift ;; esac
only=$*
seed=$ORDEAL_SEED

# shellcheck source=tests/lib/fault-rows.sh
. "$ORDEAL_SRCDIR/tests/lib/fault-rows.sh"

"$ordeal" up >"$work/up.out" 2>&1 || {
    cat "$work/up.out"
    check 'a cluster is up' false
    done_testing
}
"$ordeal" fault list --format json >"$work/list.json"
faults=$(json "$work/list.json" \
    '" ".join(f["fault"] for f in j if f["available"])')
missing=$(json "$work/list.json" \
    '" ".join(f["fault"] for f in j if not f["available"])')
check "the others need a system.yaml, KubeVirt or local nodes ($missing)" [ "$missing" = \
    'member-replace upgrade release-upgrade release-rollback action address-change vm-replace vm-migrate vm-evict vm-unplug vm-partition io-error io-delay downstream-slow downstream-error downstream-drop-response' ]
faults=${only:-$faults}
for fault in $faults; do
    [ -z "$deaths_only" ] || break
    check "$fault: it has a row" row "$fault"
    row "$fault" >/dev/null || continue
    # These two programs make the same proofs for their rows without parameters.
    [ -z "$only" ] && grep -qF "\"$fault\", \"{}\"" "$ORDEAL_SRCDIR/tests/faults/test-fault-machine.c" \
        "$ORDEAL_SRCDIR/tests/faults/test-guest-faults.c" && continue
    check 'the cluster serves' serves
    check "$fault: effect and heal proven, healed twice" matrix_row "$fault"
    note "$(cut -c1-300 "$work/row.inject")"
    note "$(cut -c1-300 "$work/row.heal")"
done
dir=$(records)
if [ -z "$deaths_only" ]; then
    check 'each step is recorded' [ -s "$dir/faults.jsonl" ]
    check 'the history can be read' "$ordeal" history stat \
        "$dir/history.ordeal"
fi

# ---- the holder dies ----

# die STAGE FAULT [COMPANION...]: killed right after that step, with the
# companions in force; then nothing is left of any.
die() {
    "$ordeal" status >/dev/null 2>&1 || "$ordeal" up || return 1
    serves || return 1
    stage=$1 dying=$2
    shift 2
    : >"$work/died"
    for companion in "$@"; do
        # Beside another fault its own proof may not hold (4).
        inject "$companion" --format text >>"$work/died" 2>&1 || [ $? = 4 ] || {
            cat "$work/died"
            return 1
        }
    done
    inject "$dying" --die-after "$stage" >>"$work/died" 2>&1
    [ "$stage" = healed ] && "$ordeal" fault heal "$dying" >>"$work/died" 2>&1
    sleep 1
    "$ordeal" recover --output "$work/runs" >"$work/recover" 2>&1 || {
        cat "$work/died" "$work/recover"
        return 1
    }
    for fault in "$dying" "$@"; do
        grep -q "$fault: undone, heal \(confirmed\|can no longer\|not needed\)" "$work/recover" || {
            cat "$work/died" "$work/recover"
            return 1
        }
    done
    nothing_left
}

# death STAGE FAULT [COMPANION...]
death() {
    began=$(date +%s)
    check "killed after '$1' of $2${3+, while }${3-}${4+ and }${4-}${3+ in force}: recovered" \
        die "$@"
    note "$(($(date +%s) - began)) s"
    grep -s ': undone' "$work/recover" | cut -c1-300 | sed 's/^/# /'
}

# Each fault at each step, one after the other.
all_deaths() {
    for fault in $faults; do
        for stage in journalled injected proved healed; do
            death "$stage" "$fault"
        done
    done
}

# Each fault once: three lie on three nodes; the day says which of them is at
# which step.
deaths_of_today() {
    first='' second='' third='' life=0
    for fault in $faults; do
        # Beside a machine that stands still nothing else can be proven.
        if [ "$fault" = vm-pause ]; then
            death_of_today "$fault"
            continue
        fi
        case $(row "$fault") in
        '--target n1'*) first="$first $fault" ;;
        '--target n2'*) second="$second $fault" ;;
        '--target n3'*) third="$third $fault" ;;
        *) death_of_today "$fault" ;;
        esac
    done
    while [ -n "$first$second$third" ]; do
        # shellcheck disable=SC2086
        set -- $first
        one=${1-} && first=${first#" $one"}
        # shellcheck disable=SC2086
        set -- $second
        two=${1-} && second=${second#" $two"}
        # shellcheck disable=SC2086
        set -- $third
        three=${1-} && third=${third#" $three"}
        # shellcheck disable=SC2086
        death_of_today $one $two $three
    done
}

# death_of_today FAULT...: each day another of them, and its next step.
death_of_today() {
    life=$((life + 1))
    [ -n "$deaths_only$only" ] || [ $(((life + seed) % 5)) = 0 ] || return 0
    turns=$(((life + seed) % $#))
    while [ $turns -gt 0 ]; do
        dying=$1 && shift
        set -- "$@" "$dying"
        turns=$((turns - 1))
    done
    case $(((life + seed / 3) % 4)) in
    0) death journalled "$@" ;;
    1) death injected "$@" ;;
    2) death proved "$@" ;;
    3) death healed "$@" ;;
    esac
}

if [ "$deaths_only" = --all-deaths ]; then
    all_deaths
else
    deaths_of_today
fi
"$ordeal" down >/dev/null 2>&1
check 'nothing is left' nothing_left
done_testing
