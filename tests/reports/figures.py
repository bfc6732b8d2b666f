#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Derives the figures of pages and progress lines from the events of histories, as a TAP test."""
import json
import math
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

TESTS = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / "lib"), str(TESTS / "suites")]
import host  # noqa: E402
from week import PROGRAM, fetch  # noqa: E402

WORST = r"worst outage lasted \D*([\d.]+) s"
Json = Any
Point = tuple[str, Any, Any]  # a name, what Ordeal shows, and what the history says


def ordeal(*words: str | Path) -> str:
    return subprocess.run([PROGRAM.with_name("ordeal"), *words], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=240,
                          env={k: v for k, v in os.environ.items() if k != "ORDEAL_VERBOSE"}).stdout


def read_events(bundle: Path) -> list[Json]:
    """Times are in seconds. A completion gets the "mutation" of its invocation."""
    lines = ordeal("history", "cat", "--format", "json", bundle).splitlines()
    events, mutates = [json.loads(line) for line in lines[1:]], {}
    for e in events:
        e["time"] /= 1e9
        e.setdefault("fields", {})
        if e["type"] == "invoke":
            mutates[e["process"]] = e["fields"].get("mutation", True)  # old ones mark none
        e["mutation"] = mutates.get(e["process"])
    return events


def longest_recovery(events: list[Json]) -> float | None:
    waits, healed, ready = [], None, None
    for e in events:
        stage = e["fields"].get("stage")
        wrote = e["type"] == "ok" and e["mutation"] and e["fields"].get("code", "ok") == "ok"
        if stage == "healed":
            healed = e["time"]
        elif e["f"] == "ready":
            ready = e["time"]
        elif e["type"] in ("fail", "unknown"):
            ready = None
        elif healed and (wrote or stage == "injected"):
            waits.append((ready or e["time"]) - healed)
            healed = None
    return None if healed else max(waits, default=None)


def waits_for_writes(events: list[Json], start: float, end: float) -> Iterator[float]:
    """Each lasts from a write that waits or fails to the next one that succeeds."""
    since, pending = None, set()
    for e in events:
        if not (e["mutation"] and start <= e["time"] <= end):
            continue
        if e["type"] == "invoke":
            since = since or e["time"]
            pending.add(e["process"])
        elif e["type"] in ("ok", "fail", "unknown"):
            pending.discard(e["process"])
        if e["type"] == "ok" and since:
            yield e["time"] - since
            since = e["time"] if pending else None
    if since:
        yield end - since


def check_pages(runs: Path, bundle: Path) -> Iterator[Point]:
    events, path = read_events(bundle), bundle.relative_to(runs)
    phases = {e["fields"]["name"]: e["time"] for e in events if e["f"] == "phase"}
    start, end = phases["load"], phases["heal"]
    times = [e["time"] for e in events if e["type"] == "ok" and start <= e["time"] <= end]
    types = [e["type"] for e in events]
    truth = {"ok per second": len(times) / (end - start),
             "indeterminate attempts": types.count("unknown"),
             "successful attempts": types.count("ok"), "failed attempts": types.count("fail")}
    compared = dict(re.findall(r'"row">([^<]+)</th><td>([^<]*)',
                               fetch(runs, f"/compare?run={path}&run={path}")))
    for label, value in truth.items():
        yield label, compared.get(label), value
    cells = re.findall(r'class="n more">([^<]*)', fetch(runs, f"/?text={path}"))
    yield "the list's ok/s", abs(float(cells[0]) - float(compared["ok per second"])) < 0.6, True
    yield "the list's indeterminate attempts", cells[1], types.count("unknown")
    ordeal("report", bundle)
    report = (bundle / "report.html").read_text()
    figures = json.loads((bundle / "manifest.json").read_text())["figures"]
    yield "longest recovery", figures["longest_recovery_s"], longest_recovery(events)
    worst = "".join(re.findall(WORST, report)) or "0.0"
    yield "the list's longest outage", cells[2], worst
    served = re.findall(WORST, fetch(runs, f"/runs/{path}/"))
    yield "the served report's longest outage", "".join(served) or "0.0", worst
    yield "the comparison's longest outage", compared["longest outage (s)"], worst
    least = float(re.findall(r" of ([\d.]+) s or more", report)[0])
    gaps = [gap for gap in waits_for_writes(events, start, end) if gap >= least]
    shown = re.findall(r"No outage of|clients had ([\d.]+) s without service", report)[0]
    yield "time without service", shown or "0", math.fsum(gaps)


def check_run(work: Path, name: str, system: Path, window: str, outage: str) -> Iterator[Point]:
    (work / "s.yaml").write_text(json.dumps({
        "id": name, "system": str(system), "provider": "local", "window": window,
        "workload": {"name": "register", "clients": 2, "rate": 30},
        "nemesis": {"budget": {"nodes_down": "all"}, "start_after": "0s", "faults": [
            {"fault": "kill", "target": "all", "at": "1s", "duration": outage}]}}))
    text = ordeal("run", work / "s.yaml", "--output", work / "runs",
                  "--seed", os.environ.get("ORDEAL_SEED", "1"))
    assert (work / "runs" / name).exists(), text
    bundle = next((work / "runs" / name).glob("2*"))
    yield from check_pages(work / "runs", bundle)
    worst = re.findall(WORST, (bundle / "report.html").read_text())
    yield "the terminal's longest outage", re.findall(r"longest \D*([\d.]+) s at", text), worst
    yield "that of summary.md", re.findall(WORST, (bundle / "summary.md").read_text()), worst
    done = {e.get("op", e["index"]) for e in read_events(bundle) if e["type"] == "ok"}
    yield "the operations of a pass", re.findall(r"(\d+) successful", text), [str(len(done))]
    named = set("+".join(re.findall(r"  primary (\S+)", text)).split("+")) - {""}
    claimed = {e["node"] for e in read_events(bundle)
               if e["f"] == "status" and e["fields"]["role"] == 1}
    yield "progress names no primary that never said so", sorted(named - claimed), []
    yield "progress names a primary if there was one", bool(named), bool(claimed)


def check_all(work: Path) -> Iterator[tuple[str, Iterator[Point]]]:
    for stored in sorted(TESTS.glob("released/*/bundle-passed")):
        bundle = shutil.copytree(stored, work / stored.parent.name / "old/run")
        yield stored.parent.name, check_pages(work / stored.parent.name, bundle)
    slow = shutil.copytree(TESTS / "released/b1a33368/home/faulty", work / "slow") / "system.yaml"
    slow.write_text(slow.read_text().replace("start: ", "start: sleep 1; ").replace(
        "recovery_s: 3", "promises: [one_primary]"))
    yield "slow start", check_run(work, "slow", slow, "6s", "200ms")
    # The first progress line of the load may precede the first status; the next comes after 10 s.
    # The outage is well above the threshold for a gap, which the page rounds.
    yield "raft", check_run(work, "raft", TESTS / "raft", "12s", "1s")


def agree(shown: Any, true: Any) -> bool:
    """A manifest and a history stamp the same moment separately."""
    if isinstance(true, float) and shown:
        return math.isclose(float(shown), true, rel_tol=0.03, abs_tol=0.1)
    return str(shown) == str(true)


def main() -> int:
    host.need("local-nodes")
    results = []
    with host.work_directory() as work:
        for name, points in check_all(Path(work)):
            for label, shown, true in points:
                results.append(agree(shown, true))
                print(f"{'ok' if results[-1] else 'not ok'} {len(results)} - {name}: {label}\n"
                      f"#   shown: {shown}, derived: {true}", flush=True)
    print(f"1..{len(results)}")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
