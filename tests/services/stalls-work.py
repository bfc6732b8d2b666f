#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Runs find the stalls that a restart ends, pass slow recoveries, and measure an outage."""
import os
import sys
from pathlib import Path

import draws
import rounds
from cases import HERE
from description import Description
from observation import Observation, observe

sys.path.insert(0, str(HERE.parent / "lib"))
import host  # noqa: E402

ORDEAL = Path(os.environ.get("ORDEAL_BUILDDIR", "build"), "ordeal")
HONEST = "run,1,single,register,calm-window,short-stall,slow-recovery"
SIGNATURES = {
    HONEST: [],
    "run,1,single,register,calm-window,writes-stall-until-restart": ["availability: no-progress"],
    "run,1,outbox,jobs,calm-window,workers-stall-until-restart": ["availability: stalled-backlog"],
    "run,1,proxy,register,two-gateways,rolling-upgrade,warm-up": [],
    "run,1,proxy,register,two-gateways,rolling-upgrade,migration-breaks-old-release": [
        "availability: upgrade-outage"]}


def measured_share(seen: Observation) -> float:
    """Returns the outage without a fault, as a ratio to the one that the service logged."""
    logged = {one["event"]: one["time_ns"] for one in seen.trials[0].truth}
    measured = next(one for one in seen.report["service"]["outages"] if not one["faults"])
    return float((measured["to_ns"] - measured["from_ns"])
                 / (logged["resumed"] - logged["stalled"]))


def main() -> None:
    host.need("local-nodes", "fuse")
    with host.work_directory() as work:
        runner = rounds.Runner(ORDEAL, Path(work), host.CASES, keep=True)
        runner.measure_all([*map(draws.parse, SIGNATURES)])
        seen = {text: observe(Description(draws.parse(text)), runner.directory(draws.parse(text)))
                for text in SIGNATURES}
        for number, (text, expected) in enumerate(SIGNATURES.items(), 1):
            got = seen[text].status, [one["signature"] for one in seen[text].report["findings"]]
            right = got == ("violation" if expected else "passed", expected)
            print("ok" if right else "not ok", number, "-", text, "" if right else f"# {got}")
        share = measured_share(seen[HONEST])
        print("ok" if 0.9 <= share <= 1.1 else "not ok", len(SIGNATURES) + 1,
              f"- the measured outage is {share:.2f} of the logged one")
    print(f"1..{len(SIGNATURES) + 1}")


main()
