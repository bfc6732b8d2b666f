#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A derived nightly spends its spare budget on a hunt, and fails with its finding.
# The calibration measures a system that cannot fail over just after its start.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
cd "$work" || exit 99

cp -r "$ORDEAL_SRCDIR/tests/raft" raft
chmod -R u+w raft
echo diverge >raft/bug
sed -i 's/^capabilities: .*/capabilities: [register]\ntolerates: [pause]/' raft/system.yaml

# The name of the output directory is no pattern.  On a busy host the rows take over
# a minute, and a hunt needs another.
check_status 'the gate ends with a violation' 1 \
    "$ordeal" gate nightly --system ./raft --provider local --window 10s --budget 4m --lanes 3 \
    --output 'job[1]'
check 'its last screen has the hunt' grep '^hunt  .*finding.*replica divergence' "$work/out"
check 'so has its state' json_is job*/gates/*/gate.json \
    'j["state"] == "finished" and j["hunt"]["status"] == "violation" and j["hunt"]["done"]'
check 'and its JUnit' sh -c "grep -A1 'name=\"hunt\"' job*/gates/*/junit.xml | grep '<failure'"

echo none >raft/bug
sed -i 's/^ELECTION = .*/&\nBOOT = time.monotonic()/
    s/^    def campaign.*/&\n        if self.leader and self.deadline < BOOT + 10:\n            return/' raft/server.py
"$ordeal" hunt ./raft --budget 80s --lanes 1 --fresh --format json >late.json 2>late.err
check 'a failover that is impossible at first is measured later' json_is late.json \
    'j["calibration"]["failover_ns"] > 0'
check 'nothing is left' nothing_left
done_testing
