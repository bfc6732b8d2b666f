#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The scenarios of docs/FOUND.md still show their anomalies in Debian's servers.
# Servers from conda-forge have their own tests, such as minio.sh.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need fuse
cd "$work" || exit 99
# Nothing is planted here, so a starved server's timeout is no finding.
unset ORDEAL_IGNORE_STARVATION

# Real servers need about twice the CPU time of a small case.
"$ordeal" gate found --provider local --format json --seed "$ORDEAL_SEED" \
    --lanes "$(((ORDEAL_CASES + 1) / 2))" "$@" >gate.json
check "'gate found' passes" [ $? = 0 ]
json gate.json '"\n".join("%s %d %s" % (r["scenario"], len(r["attempts"]), r.get("status", r["state"]))
    for r in j["rows"] if r["blocking"])' >rows || bail_out 'the gate printed no result'
while read -r scenario runs status; do
    check "$scenario is found (runs: $runs)" [ "$status" = passed ]
done <rows
done_testing
