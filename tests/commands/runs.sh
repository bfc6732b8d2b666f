#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal runs' lists bundles, 'ordeal prune' thins out those that passed.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
export ORDEAL_CACHE_DIR="$work/cache"
runs=$ORDEAL_OUTPUT
python3 "$ORDEAL_SRCDIR/tests/lib/synthetic_runs.py" "$runs" 600 || exit 99
oldest=$(cd "$runs" && echo register-control/* | cut -d' ' -f1)
ln -s "$oldest" "$runs/latest"

bundles() { find "$runs" -name manifest.json | wc -l; }
failed() { "$ordeal" runs --status failed --limit 0 | wc -l; }
says() { "$ordeal" "$@" >"$work/out" 2>&1; }
has() { grep -qE -- "$1" "$work/out" || { tail -n 5 "$work/out"; return 1; }; }

check 'runs are listed' says runs
check 'newest first' sh -c 'head -n 1 "$1" | grep -q "^passed  *2026-03-31 23:00  .*/register-control/"' \
    sh "$work/out"
check 'and counted' has '^and 550 older'
check 'by scenario' says runs --scenario 'queue-*' --status violation
check 'with what was found' has 'queue-cut/[^ ]*  stale_read$'
check 'for machines' sh -c '"$1" runs --format json --limit 0 >"$2"' sh "$ordeal" "$work/out.json"
check 'all of them' json_is "$work/out.json" 'len(j) == 600 and j[0]["seed"] == "1000000000000000"'

before=$(failed)
check 'what would go is told' says prune --keep 5
check 'and stays' test "$(bundles)" = 600
check 'as is said' has '^Nothing is removed yet'
would=$(grep -c '^passed' "$work/out")
check 'then it goes' says prune --keep 5 --yes
check 'as it was told' test "$(bundles)" = $((600 - would))
check 'not much is left of the passes' test "$(bundles)" -lt 330
check 'all failures are' test "$(failed)" = "$before"
check 'and what latest points to' test -e "$runs/latest/manifest.json"
check 'a second time nothing goes' says prune --keep 5 --yes
check 'which is said' has '^0 runs removed'

# A prune that was killed: what it had moved away goes with the next.
mkdir -p "$runs/.removed" && cp -r "$runs/$oldest" "$runs/.removed/x"
check 'a size' says prune --size 100 --yes
check 'never takes failures by itself' test "$(failed)" = "$before"
check 'but says so' has 'only with --failures$'
check 'nothing is left half removed' test ! -e "$runs/.removed"
check 'unless it is told to' says prune --size 100 --failures --yes
check 'which is said, too' has 'DID NOT PASS'
check 'and is so' test "$(failed)" -lt "$before"
check 'each scenario keeps a pass' test \
    "$(find "$runs"/*-* -maxdepth 0 | wc -l)" = "$("$ordeal" runs --status passed --limit 0 |
        grep -o '/[a-z_]*-[a-z]*/' | sort -u | wc -l)"
# A driver that was killed while it wrote the report leaves no manifest.
report=$runs/sample/20260101T000000Z-0001
mkdir -p "$runs/sample" && cp -r "$ORDEAL_SRCDIR"/tests/released/59e6642/bundle-violation "$report"
rm "$report/manifest.json"
check 'a run without a manifest is not finished' says runs --scenario 'reservation*'
check 'and its driver is gone' has '^abandoned '
check 'recover finishes it' says recover
check 'with its verdict' json_is "$report/manifest.json" 'j["status"] == "violation"'

check_status 'a size that is none' 64 "$ordeal" prune --size lots
check_status 'no directory' 64 "$ordeal" runs "$work/nowhere"
done_testing
