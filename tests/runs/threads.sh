#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A whole run with overlapping faults, with the driver under ThreadSanitizer.
# 'make ordeal-tsan' builds that driver.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "$work" || exit 99

# Older ThreadSanitizers do not start on kernels that randomize more address bits.
sanitized() {
    if setarch -R true 2>/dev/null; then
        setarch -R "$ORDEAL_BUILDDIR/ordeal-tsan" "$@"
    else
        "$ORDEAL_BUILDDIR/ordeal-tsan" "$@"
    fi
}
is_sanitized() {
    TSAN_OPTIONS=verbosity=1 sanitized --version 2>&1 | grep 'Running under ThreadSanitizer'
}
check 'the driver runs under ThreadSanitizer' is_sanitized

TSAN_OPTIONS="log_path=$work/race" \
    sanitized run "$ORDEAL_SRCDIR/tests/runs/threads.yaml" --seed 1 >out 2>&1
status=$?
tail -n 15 out | sed 's/^/# /'
# A short network fault may hit no packet, which makes the run insufficient.
check 'the run ends as passed or insufficient' sh -c "[ $status = 0 ] || [ $status = 4 ]"
confirmed='[f for f in j["faults"] if f.get("heal") == "confirmed"]'
check 'faults of at least five kinds acted' json_is runs/latest/manifest.json \
    "len({f['fault'] for f in $confirmed}) >= 5"
check 'and some of them at the same time' json_is runs/latest/manifest.json \
    "any(a['begun_ns'] < b['begun_ns'] < a['healed_ns'] for a in $confirmed for b in $confirmed)"
find . -maxdepth 1 -name 'race.*' -exec cat {} + >races
check 'ThreadSanitizer reports nothing' test ! -s races
sed 's/^/# /' races
done_testing
