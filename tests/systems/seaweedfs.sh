#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# SeaweedFS from conda-forge, with three roles on seven local nodes.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need_release seaweedfs=4.18
cd "${work:?}" || exit 99
printf 'name: seaweedfs\nbinary: "%s"\n' "${release:?}" >seaweedfs.yaml

check 'seaweedfs lacks nothing' "${ordeal:?}" system test ./seaweedfs.yaml
check 'it survives the kill of the leading master' \
    "$ordeal" run seaweedfs-failover --system ./seaweedfs.yaml
check 'the proof has that master, and all other daemons ran throughout' python3 - runs/latest <<'END'
import json, pathlib, sys
bundle = pathlib.Path(sys.argv[1])
steps = map(json.loads, (bundle / "faults.jsonl").read_text().splitlines())
proof = next(step for step in steps if step["stage"] == "proved_before_heal")
assert (proof["result"], proof["role"], proof["primary"]) == ("confirmed", "master", True), proof
(killed,) = proof["evidence"]
for node in (f"n{number}" for number in range(1, 8)):
    daemon = json.loads((bundle / "nodes" / node / "svc-status.json").read_text())
    assert (daemon["state"], daemon["starts"]) == ("running", 2 if node == killed else 1), daemon
END
check 'and an outage of each role' "$ordeal" run seaweedfs-outages --system ./seaweedfs.yaml
check 'a cluster starts' "$ordeal" up --system ./seaweedfs.yaml
check_status 'its leader runs the vacuum' 0 \
    "$ordeal" fault inject action name=vacuum --target 'primary of master'
check 'which succeeds' grep confirmed out
check 'the cluster ends' "$ordeal" down
done_testing
