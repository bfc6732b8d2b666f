#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""synthetic_runs.py DIR COUNT: bundles of runs that never were.

Twenty scenarios, each a few times a night, up to the night of 2026-03-31.  All
that people can name holds characters that HTML, URLs or SQL would stumble over.
What is in them depends on COUNT alone.
"""
from __future__ import annotations

import datetime
import hashlib
import json
import os
import sys

SCENARIOS = [f"{family}-{nemesis}" for family in
             ("register", "queue", "lock", "pool_holds")
             for nemesis in ("control", "crash", "partition", "clock", "cut")]
CHECKERS = [f"checker_{i:02}" for i in range(16)] + ["stale_read",
                                                     "availability"]
NASTY = "</script><script>alert('x')</script>\" & %00 \u202e"
LAST = datetime.datetime(2026, 3, 31, 23, 0, tzinfo=datetime.timezone.utc)


def status_of(number: int) -> str:
    """Mostly passed; what fails does so now and then, or from a night on."""
    if SCENARIOS[number % 20] == "queue-cut" and number < 60:
        return "violation"  # the newest three
    if number % 97 == 13:
        return "violation"
    return {31: "infra", 63: "insufficient", 77: "unknown"}.get(
        number % 101, "passed")


def manifest(number: int, run: str, began: datetime.datetime,
             files: list[dict[str, object]]) -> dict[str, object]:
    """The manifest of the number-th run, counted from the newest."""
    status = status_of(number)
    bad = status == "violation"
    utc = "%Y-%m-%dT%H:%M:%SZ"
    return {
        "schema": 1, "ordeal": "0.1.0", "run": run,
        "scenario": SCENARIOS[number % 20], "seed": str(10**15 + number),
        "status": status, "statuses": [status],
        "exit_status": 1 if bad else 0,
        "reasons": [] if status == "passed" else
        [{"status": status, "text": f"of run {number}: {NASTY}"}],
        "system": "replica" if number % 7 else f"mine {NASTY}",
        "workload": "register", "provider": "local", "bug": None,
        "options": ["--window", "20s"], "started_at": began.strftime(utc),
        "ended_at": (began + datetime.timedelta(seconds=40)).strftime(utc),
        "phases": [{"phase": "load", "start_ns": 2 * 10**9,
                    "duration_ns": 20 * 10**9, "problem": None}],
        "attempts": {"read": {"ok": 4000 + number % 300, "fail": 9,
                              "unknown": number % 9, "open": 0}},
        "figures": {"throughput": 200 + number % 300 / 20,
                    "longest_recovery_s": 0.5 + number % 40 / 10},
        "service": {"outages": [{"from_ns": 10**9, "to_ns": (15 + number % 40) * 10**8}]},
        "ambiguous": number % 9, "resolved": number % 9,
        "evidence": [{"name": "operations", "value": 4000, "minimum": 100,
                      "ok": True}],
        "checkers": [{"checker": c, "count": int(bad and c == "stale_read"),
                      "verdict": "invalid" if bad and c == "stale_read"
                      else "valid",
                      **({"recovery_seconds": 0.5 + number % 40 / 10}
                         if c == "availability" else {})} for c in CHECKERS],
        "faults": [], "host": None, "notes": [], "withheld": [],
        "files": files,
    }


def main() -> int:
    """Newest first, so that a larger COUNT only adds older ones."""
    top, count = sys.argv[1], int(sys.argv[2])
    for number in range(count):
        began = LAST - datetime.timedelta(minutes=7 * number)
        run = began.strftime("%Y%m%dT%H%M%SZ-") + f"{number % 65536:04x}"
        path = os.path.join(top, SCENARIOS[number % 20], run)
        os.makedirs(path)
        text = f"run {number}\n".encode()
        files = [{"path": "summary.md", "size": len(text),
                  "sha256": hashlib.sha256(text).hexdigest()}]
        with open(os.path.join(path, "summary.md"), "wb") as out:
            out.write(text)
        with open(os.path.join(path, "manifest.json"), "w",
                  encoding="utf-8") as out:
            json.dump(manifest(number, run, began, files), out, indent=2)
    return 0


if __name__ == "__main__":
    sys.exit(main())
