#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the diagnosis of each planted bug with where the bug acted, as TAP.

usage: planted.py SEEDS [BUG...]

At log level debug the replica logs each time that its bug acts. The diagnosis
reads no logs. Each run with faults also has a harmless pause of a backup, which
must not hide the cause. A seed may miss the bug, so each bug has a detection rate, and
the test requires as many detections as that rate gives in 999 of 1000 tests.
"""
import concurrent.futures
import json
import os
import re
import subprocess
import sys
from typing import Any, NamedTuple

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import chance  # noqa: E402

SEED = int(os.environ.get("ORDEAL_SEED", 1))
ORDEAL = os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal")
JOBS = 4  # the runs mostly wait
LAG_S = 1.0  # a log line gets its time when it reaches the driver
RARE = 0.6  # a bug with at most this detection rate gets twice the seeds

Json = dict[str, Any]


class Bug(NamedTuple):
    workload: str
    anomalies: list[str]  # the usual one first
    faults: list[Json] = []
    window: str = "3s"
    arguments: list[str] = []
    options: Json = {}  # of the workload
    rate: float = 0.8  # a lower bound for the share of seeds that find it


def fault(name: str, at: str, duration: str, target: str = "primary", **more: Any) -> Json:
    return {"fault": name, "target": target, "at": [at], "duration": duration, **more}


DECOY = fault("pause", "500ms", "200ms", "one-backup")
CUT = fault("partition", "1s", "3s", shape="isolate")
KILL = fault("kill", "2s", "500ms")
TEAR = {"fault": "power-cut", "target": "event", "policy": "torn-tail", "duration": "200ms",
        "on": {"file": "0*.log", "operation": "fsync", "multi_sector": True, "node": "backups"}}
HOT = "reservation_contention"
DIVERGENCE = "replica divergence"
BUGS = {
    "stale-read": Bug(HOT, ["stale read"], [CUT], "6s"),
    "ack-before-commit": Bug(HOT, ["lost write"], [CUT], "6s"),
    "no-fsync": Bug(HOT, ["lost write"], [fault("power-cut", "2s", "500ms", "all", policy="drop")],
                    "5s"),
    "forget-operations": Bug(HOT, [DIVERGENCE, "duplicate execution"], [KILL], "5s"),
    "snapshot-drops-operations": Bug(HOT, [DIVERGENCE, "duplicate execution"], [KILL], "5s",
                                     ["--snapshot-interval", "20", "--retain-entries", "10"]),
    "lost-write-on-failover": Bug(
        "block_register", [DIVERGENCE, "lost write", "duplicate execution"],
        [fault("crash-point", "1500ms", "1s", point="after-reply", within="3s")], "7s",
        ["--crash-points"], {"weights": {"cas": 0, "cas_old": 0, "repeat": 0}}, rate=0.6),
    # The first primary is n2.
    "deposed-restart": Bug(HOT, [DIVERGENCE], [
        fault("partition", "1s", "2500ms", "n2", shape="isolate"),
        fault("kill", "5500ms", "500ms", "n2")], "8s"),
    "wall-clock-expiry": Bug(HOT, ["early lease expiry"],
                             [fault("clock-bump", "2s", "1s", step=60000)], "5s"),
    "divergent-apply": Bug(HOT, [DIVERGENCE]),
    "tick-on-backup": Bug("expiration_and_recovery", ["split brain", DIVERGENCE],
                          options={"stray_percent": 50}),
    "double-allocation": Bug(HOT, ["double allocation", "early reuse"]),
    "early-expiry": Bug(HOT, ["early lease expiry"]),
    "ignore-epoch": Bug(HOT, ["stale fencing token accepted"]),
    # Until another client reserves the missing resource, only reads show the bug.
    "partial-bundle": Bug("lease_safety", ["double allocation", "atomicity violation",
                                           "lost write", "non-linearizable response"], rate=0.5),
    # With few operations, nobody may reserve a revoked resource before its reclaim.
    "reuse-before-reclaim": Bug("lease_safety", ["early reuse"], options={"rate": 300}),
    "overspend": Bug("quota", ["quota overspend"]),
    "overcommit": Bug("pool_holds", ["pool overcommit"], options={"rate": 300}),
    # With more clients, a later response can overtake that of the CAS and become the witness.
    "stale-cas": Bug("block_register", ["lost update"],
                     options={"clients": 1, "weights": {"write": 50, "cas_old": 50}}),
    # Each run tears an entry. That may be any command, and about half of the tears are
    # harmless: the replica discards an entry with a torn header.
    "unchecked-log": Bug(
        "block_register", [DIVERGENCE, "non-linearizable response", "lost update", "crash"],
        [TEAR], "7s", options={"clients": 20, "rate": 300}, rate=0.4),
}
# These act on each read or each write, with an effect only on the nodes of the fault.
UNLOGGED = {"stale-read", "no-fsync", "unchecked-log"}
# This bug acts on both survivors of a crash. Their digests outvote the crashed node, which is
# correct, so the headline may say only that it differs from the majority.
OUTVOTED = "lost-write-on-failover"


def run(name: str, seed: int) -> str:
    """Returns the run's bundle."""
    bug = BUGS[name]
    scenario = {
        "id": name, "provider": "local", "window": bug.window,
        "system": {"name": "replica", "arguments": ["--log-level", "debug", *bug.arguments]},
        "workload": {"name": bug.workload, "clients": 8, "rate": 100, **bug.options}}
    if bug.faults:
        scenario["nemesis"] = {"budget": {"nodes_down": "all"}, "faults": [DECOY, *bug.faults]}
    path = os.path.abspath(f"{name}-{seed}.yaml")
    with open(path, "w") as out:
        json.dump(scenario, out)
    done = subprocess.run([ORDEAL, "run", path, "--bug", name, "--seed", str(seed), "--quiet"],
                          capture_output=True, text=True, check=False)
    found = re.search(r"^bundle +(.*)", done.stdout, re.MULTILINE)
    if found is None:
        sys.exit(f"Bail out! {name}: {done.stderr.strip()}")
    return found[1]


def acts(name: str, bundle: str, faults: list[Json]) -> list[tuple[float, str]]:
    """Returns when and on which node the bug acted."""
    if name in UNLOGGED:
        return [(f["injected_ns"] / 1e9, node) for f in faults[1:] for node in f["nodes"]]
    with open(os.path.join(bundle, "nodes.log")) as log:
        lines = [line.split() for line in log if "the planted bug acts" in line]
    return [(float(words[0].rstrip("s")), words[1]) for words in lines]


def mistake(name: str, bundle: str, manifest: Json) -> str:
    """Returns what the diagnosis gets wrong, or ""."""
    found = manifest["diagnosis"]
    faults = [f for f in manifest["faults"] if f.get("injected_ns") is not None]
    everywhere = acts(name, bundle, faults)
    times = [time for time, node in everywhere if node == found["node"]]
    outvoted = (name == OUTVOTED and "from the majority" in found["headline"] and not times
                and [found["node"]] == faults[-1]["nodes"])
    if outvoted:
        times = [time for time, _ in everywhere]
    if found["anomaly"] not in BUGS[name].anomalies:
        return "that is the wrong anomaly"
    if not times:
        return f"the bug acted on {sorted({node for _, node in everywhere})}"
    # A write is acknowledged before it is lost.
    if found["anomaly"] != "lost write" and min(times) > found["time_ns"] / 1e9 + LAG_S:
        return f"the bug first acted there at {min(times)} s"
    causes = [f for f in faults[1:] if f["injected_ns"] / 1e9 <= min(times) + LAG_S]
    cause = causes[-1]["id"] if causes else None
    if cause not in ((found["fault"] or {}).get("id"), *found["faults"]):
        return f"the bug acted after fault {cause}"
    return ""


def verdicts(name: str, seeds: int) -> list[tuple[str, bool]]:
    """A bug with one anomaly runs until it has its detections. Shares need all seeds."""
    usual, *others = BUGS[name].anomalies
    seeds *= 2 if BUGS[name].rate <= RARE else 1
    least = max(1, chance.minimum(seeds, BUGS[name].rate))
    points, anomalies = [], []
    for tried, seed in enumerate(range(SEED, SEED + seeds), 1):
        bundle = run(name, seed)
        with open(os.path.join(bundle, "manifest.json")) as file:
            manifest = json.load(file)
        if "diagnosis" in manifest:
            wrong = mistake(name, bundle, manifest)
            points.append((f"{name}, seed {seed}: {manifest['diagnosis']['headline']}"
                           + (wrong and ": " + wrong), not wrong))
            anomalies.append(manifest["diagnosis"]["anomaly"])
        if len(anomalies) == least and not others:
            break
    found = len(anomalies)
    points.append((f"{name} is found with {found} of {tried} seeds, at least {least} of {seeds}",
                   found >= least))
    if others:
        points.append((f"{name} is a {usual} in {anomalies.count(usual)} of those, at least half",
                       2 * anomalies.count(usual) >= found))
    return points


def main() -> int:
    seeds, names = int(sys.argv[1]), sys.argv[2:] or list(BUGS)
    listed = subprocess.check_output([ORDEAL + "-replica", "--list-bugs"], text=True)
    points = [("each planted bug has a scenario",
               {line.split()[0] for line in listed.splitlines()} == set(BUGS))]
    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        rare_first = sorted(names, key=lambda name: BUGS[name].rate)
        runs = {name: pool.submit(verdicts, name, seeds) for name in rare_first}
        for name in names:
            points += runs[name].result()
    for number, (text, passed) in enumerate(points, 1):
        print("not " * (not passed) + f"ok {number} - {text}")
    print(f"1..{len(points)}")
    return int(not all(passed for _, passed in points))


if __name__ == "__main__":
    sys.exit(main())
