#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each export of a run has the run's verdict and findings on the clients' operations.

    round-trip.py            seeded runs of each workload, and the bundles of releases
    round-trip.py replica    real runs of the reference replica's own workloads
"""
import functools
import glob
import json
import os
import subprocess
import sys
import tempfile
from typing import Any, Callable

from stores import BUILD, NIGHTLY, SEED, Fenced, Points, Seats, Store, check, lines, signatures

TESTS = os.path.join(os.path.dirname(__file__), "..")
MODELS = """cas-register kv set-full counter pn-counter total-queue total-queue:at-least-once kafka
    list-append list-append:si rw-register long-fork bank monotonic unique-ids slots mutex
    lease""".split()
FORMATS = ("edn", "json", "jsonl")
points = Points()


def convert(text: str, *options: str, path: str = "/dev/stdin") -> str:
    return subprocess.run([f"{BUILD}/ordeal", "history", "convert", path, *options], input=text,
                          capture_output=True, text=True, check=True).stdout


def outcome(text: str) -> tuple[str, list[str], str]:
    result = check(text)
    return result["verdict"], signatures(result), result["stderr"]


def differences(text: str, expected: Any) -> list[Any]:
    """Each format is made of the one before, so conversions between them count too."""
    found = []
    for name in FORMATS:
        text = convert(text, "--as", name)
        if (got := outcome(text)) != expected:
            found.append((name, got, expected))
    return found


def seeded(name: str, make: Callable[[int, bool, str], Store], bug: str) -> None:
    problems, verdicts = [], set()
    for seed in range(SEED, SEED + (20 if NIGHTLY else 1)):
        for case in ((False, ""), (True, ""), (False, bug), (True, "forgets")):
            text = make(seed, *case).text()
            expected = outcome(text)
            verdicts.add(expected[0])
            if not case[1] and expected[0] != "valid":
                problems.append((seed, case, "the honest run", expected))
            problems += [(seed, case, one) for one in differences(text, expected)]
    points.add(name, problems + ([] if "invalid" in verdicts else ["no run was invalid"]))


def stored(name: str, path: str) -> None:
    text = convert("", path=path)
    points.add(name, differences(text, outcome(text)))


def corners() -> None:
    run = Seats(1, False, "careless")
    run.events = [event for event in run.events if event["f"] == "reserve"]
    problems = differences(run.text(), ("invalid", ["double_allocation"], ""))
    run.events.insert(0, {"time": 0, "type": "fault", "f": "clock-jump",
                          "fields": {"id": 0, "stage": "injected", "nodes": ["n1"]}})
    points.add("a clock fault explains an early expiry",
               problems + differences(run.text(), (outcome(run.text())[0], [], "")))

    store = Store("counter", SEED, True)
    store.record("note", "ready", {"waited_ns": 10**9, "serves": False, "missing": "n1"})
    points.add("an outage is no finding on operations",
               differences(store.text(), ("valid", [], ""))
               + ([] if outcome(store.text())[0] == "invalid" else ["the run has no outage"]))

    maps = json.loads(convert(store.text(), "--as=json"))
    read = next(one for one in maps if (one["type"], one["f"]) == ("ok", "read"))
    for name, text, verdict, said in (
            ("sorted and indented", json.dumps(maps, indent=1, sort_keys=True), "valid", ""),
            ("a comment above it", "// a run\n" + json.dumps(maps[:50]), "unknown", ""),
            ("one function only", lines([m for m in maps if m["f"] != "add"]), "invalid", ""),
            ("an export that was cut short", lines(maps[:50]), "unknown", ""),
            ("an edited value", lines([{**m, "value": -7} if m is read else m for m in maps]),
             "invalid", f":{read['index'] + 2} differs")):
        got = outcome(text)
        good = got[0] == verdict and (said in got[2] if said else not got[2])
        points.add(name, [] if good else [got])


if sys.argv[1:] == ["replica"]:
    for workload in ("lease_safety", "quota", "pool_holds", "block_register"):
        with tempfile.TemporaryDirectory() as work:
            subprocess.run([f"{BUILD}/ordeal", "run", f"{workload}-control", "--provider=local",
                            "--time=3s", f"--seed={SEED}"], cwd=work, stdout=sys.stderr)
            stored(workload, f"{work}/runs/latest")
else:
    for model in MODELS:
        seeded(model, functools.partial(Store, model), "stale")
    seeded("reservations", Seats, "careless")
    seeded("locked_register", Fenced, "careless")
    for bundle in sorted(glob.glob(f"{TESTS}/released/*/bundle-*/")):
        stored(os.path.relpath(bundle, TESTS), bundle)
    corners()
points.finish()
