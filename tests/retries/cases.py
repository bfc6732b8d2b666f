#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Duplicate execution on a service with switchable bugs, and on its honest twins.

cases.py [GROUP [PATTERN]] runs the cases of a group whose names match:

  quick      300 operations each, with forced faults
  workloads  the same for each stock workload, and for each key of 'remembers'
  defaults   'ordeal run' without options, with ORDEAL_TRIALS seeds (default: 1)
  hunt       a hunt of at most five minutes
"""
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lib"))
import chance  # noqa: E402
import host  # noqa: E402

ORDEAL = os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal")
SEED = int(os.environ.get("ORDEAL_SEED", 1))
TWICE, MISSING = "duplicate execution", "duplicate without effect"
HELD, UNTESTED = "valid", "not_applicable"
# If a fault comes before the next read, a missing effect shows only as a lost write.
MISSES = {TWICE: [HELD], MISSING: [HELD, "counter too low"], HELD: []}
DEFAULTS_RATE = 0.95  # of detections by a run without forced faults
FOREVER = {"for": "forever"}
END = {"fault": "end-window", "on": {"event": "ok", "nth": 300}}
RESTART = [{"fault": "kill", "target": "n1", "duration": "10ms", "on": {"event": "ok", "nth": 50}}]
# Clients hang up on a stalled node only during a fault.
OUTAGE = [{"fault": "kill", "target": "n2", "duration": "50s", "on": {"event": "ok", "nth": 20}}]
# Patient clients wait out a stall, so that it causes no ordinary retry.
PATIENT = {"impatient_percent": 0, "impatient_timeout_ms": 400, "duplicate_percent": 20}
# With two commits for each request, an odd fsync is the first of them.
BETWEEN = [{"fault": "kill", "target": "event", "duration": "10ms", "on": {
    "file": "log", "operation": "fsync", "when": "after", "during": "serving", "nth": 21}}]


@dataclasses.dataclass
class Case:
    switches: str
    expected: str  # the diagnosis of a violation, or the checker's verdict in a pass
    workload: str = "counter"
    remembers: dict[str, Any] | None = None  # None: the bare promise
    faults: list[Any] = dataclasses.field(default_factory=list)
    nodes: int = 1
    program: bool = False
    load: dict[str, Any] = dataclasses.field(default_factory=dict)
    result: dict[str, Any] = dataclasses.field(default_factory=lambda: {"value": "/value"})

    def __str__(self) -> str:
        return " ".join(filter(None, [
            self.switches or "honest", self.workload, "program" if self.program else "",
            json.dumps(self.remembers) if self.remembers else "", "->", self.expected]))


FIELDS = {"result": {"number": "/value", "time": "/time"}}
RARE_DELETES = {"weights": {"read": 40, "write": 58, "delete": 2}, "duplicate_percent": 1}
STOCK = "register kv set counter queue log append bank unique_ids slots".split()
GROUPS = {
    "quick": [
        Case("no-deduplication", TWICE, "orders"),
        Case("race", TWICE),
        Case("keys-in-memory", TWICE, faults=RESTART),
        Case("key-before", MISSING, faults=BETWEEN),
        Case("stalls lease-expires", TWICE, "counter", FOREVER, OUTAGE, nodes=2, load=PATIENT),
        Case("last-request in-progress", HELD, faults=RESTART),
        Case("no-deduplication", UNTESTED, "orders", result={}),
    ],
    "workloads": [
        *(Case("no-deduplication", TWICE, name, program=True) for name in STOCK),
        *(Case("timestamp", UNTESTED if name == "set" else HELD, name, FOREVER, RESTART,
               program=True) for name in STOCK),
        Case("forgets-deletes", TWICE, "register", FOREVER, program=True, load=RARE_DELETES),
        Case("key-before", MISSING, "set", faults=BETWEEN, program=True),
        Case("key-after", TWICE, faults=BETWEEN),
        Case("keys-per-node", TWICE, "orders", nodes=2),
        Case("last-request", HELD, "unique_ids", faults=RESTART, program=True),
        Case("timestamp", UNTESTED, "orders", result=FIELDS),
        Case("timestamp", HELD, "orders", {"same": ["number"]}, result=FIELDS),
        Case("timestamp race", TWICE, "orders", {"same": ["number"]}, result=FIELDS),
        Case("stalls", HELD, "counter", FOREVER, OUTAGE, nodes=2, load=PATIENT),
        Case("says-duplicate", HELD, "orders", FOREVER, RESTART),
        Case("expires", HELD, "orders", {"for": "2s"}, RESTART),
        Case("expires", TWICE, "orders", FOREVER),
        Case("", HELD, "orders", FOREVER | {"reuse": "refused"}),
        Case("ignores-arguments", HELD, "orders", FOREVER | {"reuse": "replayed"}),
        Case("ignores-arguments replays-floats", HELD, "orders", FOREVER | {"reuse": "replayed"}),
        Case("ignores-arguments", TWICE, "orders", FOREVER | {"reuse": "refused"}),
        Case("no-deduplication", UNTESTED, remembers={"functions": []}, faults=RESTART),
    ],
    "defaults": [
        *(Case(bug, TWICE, nodes=3) for bug in
          "no-deduplication keys-in-memory keys-per-node race key-after".split()),
        Case("key-before", MISSING, nodes=3),
        Case("", HELD, nodes=3),
        Case("timestamp", HELD, "orders", nodes=3, result=FIELDS | {"value": "/value"}),
        Case("in-progress", HELD, nodes=3),
        Case("last-request", HELD, nodes=3, program=True),
    ],
    "walk": [Case("keys-in-memory", TWICE)],
    "hunt": [Case("snapshot-omits-keys", TWICE)],
}


def describe_system(case: Case) -> dict[str, Any]:
    headers = {"Idempotency-Key": "{operation}"}
    if "last-request" in case.switches:
        headers["Client"] = "{client}"
    requests = {
        "orders": {"order": {"path": "/orders/order", "json": {"item": "{item}"},
                             "headers": headers, **case.result}},
        "counter": {"read": {"path": "/counter/read", "json": {"key": "{key}"}, "value": "/value"},
                    "add": {"path": "/counter/add", "json": {"key": "{key}", "value": "{value}"},
                            "headers": headers}}}
    system = {"name": "service", "files": {"/data/opt/service.py": str(HERE / "service.py")},
              "ports": [8100], "nodes": case.nodes, "promises": ["remembers"],
              "start": "exec python3 -S /data/opt/service.py {data} {node} " + case.switches}
    if case.remembers:
        system["remembers"] = case.remembers
    if case.workload == "orders":
        system["workloads"] = {"orders": {"model": "none", "operations": {
            "order": {"args": {"item": {"unique": True, "prefix": "item-"}}}}}}
    if case.program:
        return system | {"client": f"{sys.executable} -S {HERE}/client.py",
                         "capabilities": [case.workload],
                         "deletes": "delete" in case.load.get("weights", {})}
    return system | {"protocol": {"name": "http", "in_progress": [409], "reused": [422],
                                  "duplicate": [208],
                                  "requests": {case.workload: requests[case.workload]}}}


def run(group: str, case: Case, seed: int, directory: pathlib.Path) -> str:
    """Returns what the run found, in the words of Case.expected."""
    (directory / "service").mkdir(parents=True)
    (directory / "service/system.yaml").write_text(json.dumps(describe_system(case), indent=1))
    (directory / "case.yaml").write_text(json.dumps({
        "id": "case", "system": "./service", "provider": "local", "nodes": case.nodes,
        "window": "60s",
        "workload": {"name": case.workload, "clients": 5, "rate": 80, "duplicate_percent": 50,
                     **case.load},
        "nemesis": {"start_after": "0s", "budget": {"nodes_down": "all"},
                    "faults": [*case.faults, END]}}))
    command = {"defaults": ["run", "./service"],
               "walk": ["run", "./service", "--nemesis", "crash-points:episodes=restart"],
               "hunt": ["hunt", "./service", "--time", "5m", "--no-shrink", "--max-findings", "1"]}
    with open(directory / "output", "w") as output:
        status = subprocess.call(
            [ORDEAL, *command.get(group, ["run", "./case.yaml"]), "--seed", str(seed)],
            cwd=directory, stdout=output, stderr=output, stdin=subprocess.DEVNULL)
    manifests = [json.loads(path.read_text()) for path in directory.rglob("manifest.json")]
    if status == 1:
        return ", ".join({m["diagnosis"]["anomaly"] for m in manifests if m.get("diagnosis")})
    if status != 0:
        return f"exit status {status}"
    return next(c["verdict"] for c in manifests[0]["checkers"]
                if c["checker"] == "duplicate_execution")


def main(group: str = "quick", pattern: str = "") -> int:
    host.need("local-nodes", "fuse")
    cases = [case for case in GROUPS[group] if re.search(pattern, str(case))]
    seeds = range(SEED, SEED + int(os.environ.get("ORDEAL_TRIALS", 1)))
    least = max(1, chance.minimum(len(seeds), DEFAULTS_RATE))
    failed = False
    with host.work_directory() as work, concurrent.futures.ThreadPoolExecutor(host.CASES) as pool:
        runs = [[pool.submit(run, group, case, seed, pathlib.Path(work, f"{number}-{seed}"))
                 for seed in seeds] for number, case in enumerate(cases, 1)]
        for number, (case, futures) in enumerate(zip(cases, runs), 1):
            found = [future.result() for future in futures]
            right = found.count(case.expected)
            # Only a miss is left to chance, and only without forced faults.
            missed = sum(map(found.count, MISSES[case.expected])) if group == "defaults" else 0
            good = right + missed == len(seeds) and right >= least
            failed |= not good
            print(f"{'ok' if good else 'not ok'} {number} - {case}: {right} of {len(seeds)}",
                  *([] if good else [f"\n# found {found} in {work}"]), flush=True)
    print(f"1..{len(cases)}")
    return failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
