#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A trigger counts only where it occurred, and where a bug's effect would have shown."""
import os
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from worlds import STAGES, History, Json

Point = tuple[str, Any, Any]  # what is tested, the result, the expected result
KEYED: Json = {"remembers": True, "retries": {"for": "24h"}}
ADD = {"key": 0, "value": 1}
DUPLICATES = "duplicate_execution"


class Run(History):
    def strike(self, name: str, *nodes: str, **more: Any) -> None:
        fields = {"id": len(self.events), "nodes": nodes or ["n1"], "result": "confirmed", **more}
        for stage in STAGES:
            self.record("fault", name, {**fields, "stage": stage})

    def send(self, f: str, args: Json, operation: int, attempt: int = 1) -> Json:
        same = self.invoke(f, args) | {"op": f"{operation:032x}", "attempt": attempt}
        self.events[-1] |= same
        return same

    def answer(self, sent: Json, kind: str = "ok", **result: Any) -> None:
        self.record(kind, fields=result, **sent)

    def read(self, value: int) -> "Run":
        self.done("read", {"key": 0}, {"value": value})
        return self

    def claim(self, name: str) -> Json:
        return next((p for p in self.analyze()["properties"] if p["property"] == name), {})

    def counts(self, name: str, moment: str) -> dict[str, int]:
        return {" ".join(t[key] for key in ("function", "role") if key in t): t["count"]
                for t in self.claim(name).get("triggers", []) if t["moment"] == moment}

    def untested(self, start: str) -> list[str]:
        with tempfile.NamedTemporaryFile(suffix=".jsonl") as file:
            self.save(file.name)
            out = subprocess.run([os.environ["ORDEAL_BUILDDIR"] + "/ordeal", "check", file.name],
                                 stdout=subprocess.PIPE, text=True, check=False).stdout
        return [line.split(": ", 1)[1] for line in out.splitlines() if f"tested: {start}" in line]


def roles(**keys: Json) -> Json:
    return {"nodes": [f"n{n + 1}" for n in range(len(keys))], "one_daemon": False,
            "roles": [{"name": name, "group": name, "count": 1} | own
                      for name, own in keys.items()]}


def crashed(meta: Json, fault: str, *nodes: str, **more: Any) -> Run:
    run = Run("counter", **meta)
    run.done("add", ADD)
    run.strike(fault, *nodes, **more)
    return run.read(1)


def survivors() -> Iterator[Point]:
    side = {"side_services": ["db"]}
    for name, run, expected in (
            ("a helper", crashed(roles(api={}, db={"helper": True}), "power-cut"), {"db": 0}),
            ("a job", crashed(roles(api={}, db={"helper": True, "job": True}), "kill"), {"": 1}),
            ("a side service under a kill", crashed(side, "kill"), {"db": 0}),
            ("a kill of all services", crashed(side, "kill", service="all"), {"": 1}),
            ("a side service under a power cut", crashed(side, "power-cut"), {"": 1})):
        yield (f"survivors: {name}",
               (run.counts("durability", "total-crash"), run.claim("durability")["state"]),
               (expected, "untested" if "db" in expected else "held"))


def reach() -> Iterator[Point]:
    for names in ("api", "db", "worker"), ("worker", "api", "db"):
        run = crashed(roles(**{name: {} for name in names}), "pause", f"n{names.index('api') + 1}")
        yield (f"a pause counts for its role among {names}", run.counts("lost_write", "pause"),
               {"api": 1, "db": 0, "worker": 0})
    yield "the others are named", run.untested("under pauses"), ["under pauses (on worker, on db)"]
    run = crashed(roles(a={"group": "db"}, b={"group": "db"}), "pause")
    yield "replicas are one role", run.counts("lost_write", "pause"), {"": 1}
    run.ms += 9000
    run.strike("net-drop")
    run.strike("kill")
    yield ("a fault that occurred is not said to be missing", run.untested("under"),
           ["under partitions, restarts; run longer"])
    run.record("note", "converged", {})
    yield "one node does not converge with itself", run.claim("convergence"), {}


def lost_response(model: str, f: str, args: Json, **flags: Any) -> Run:
    run = Run(model, **KEYED)
    for operation in 1, 2:
        first = run.send(f, args, operation)
        run.strike("kill", **flags)
        run.answer(first, "unknown")
        for attempt in 2, 3:
            run.answer(run.send(f, args, operation, attempt), value=None if args else operation)
    return run


def retries() -> Iterator[Point]:
    for held in True, False:
        run = lost_response("counter", "add", ADD, at_held_call=held).read(2)
        yield (f"a kill {'at a commit' if held else 'at any time'}",
               run.counts(DUPLICATES, "commit-crash"), {"add": 2 * held})
    run = lost_response("unique-ids", "generate", {}, at_held_call=True)
    yield ("a lost id shows nowhere",
           (run.claim(DUPLICATES)["text"], run.counts(DUPLICATES, "commit-crash")),
           ("one result for all retries", {"generate": 0}))
    run = Run("counter", **KEYED, **roles(api={}, db={}))
    for operation in range(1, 7):
        for attempt in 1, 2:
            run.answer(run.send("add", ADD, operation, attempt))
    yield ("easy retries stand for no others", run.read(6).untested("duplicate"),
           ["duplicate execution for concurrent retries, late retries, retries after a restart, "
            "a crash between commit and reply"])
    run.strike("kill", "n2")
    run.answer(run.send("add", ADD, 1, 3))
    for sent in [run.send("add", ADD, 7, attempt) for attempt in (1, 2)]:
        run.answer(sent)
    yield ("a restart counts for its role", run.read(7).untested("duplicate"),
           ["duplicate execution for retries after a restart (on api), "
            "a crash between commit and reply"])
    run = Run("counter", **KEYED, **roles(api={}, db={"helper": True}))
    run.answer(run.send("add", ADD, 1))
    run.strike("kill")
    run.answer(run.send("add", ADD, 1, 2))
    yield ("a helper may keep the keys", run.read(1).counts(DUPLICATES, "retry-after-restart"),
           {"add": 1, "add db": 0})


def late_holders() -> Iterator[Point]:
    for node, error, tested in (("n1", "http_410", True), ("n2", "not_primary", False),
                                ("n1", "http_503", False)):
        run = Run("lease", nodes=["n1", "n2"])
        run.done("acquire", {"lock": 0, "owner": 1, "ttl_ms": 1000})
        run.ms += 1500
        run.done("acquire", {"lock": 0, "owner": 2, "ttl_ms": 1000})
        run.answer(run.invoke("acquire", {"lock": 0, "owner": 3, "ttl_ms": 1000}), "fail")
        run.answer(run.invoke("renew", {"lock": 0, "owner": 1}, node) | {"error": error}, "fail")
        run.done("release", {"lock": 0, "owner": 2})
        yield (f"a late holder gets {error} from {node}",
               "late holders" not in run.claim("mutual_exclusion")["untested_for"], tested)


def holds() -> Iterator[Point]:
    for name, latency_ms, usual_ms, waits, cut, expected in (
            ("an acknowledgement that waits", 0, 0, True, False, 1),
            ("a system that is slower than the hold", 200, 0, True, False, 0),
            ("a system that was fast only once", 0, 130, True, False, 0),
            ("an early acknowledgement alone", 0, 0, False, False, 0),
            ("an early acknowledgement and a power cut", 0, 0, False, True, 1)):
        run = Run("counter")
        sent = run.send("add", ADD, 1)
        run.ms += latency_ms
        run.answer(sent)
        sent, from_ns = run.send("add", ADD, 2), run.ms * 10**6
        if not waits:
            run.answer(sent)
        run.ms += 120
        run.record("note", "hold", {"call": "fsync", "from_ns": from_ns,
                                    "latency_ns": usual_ms * 10**6})
        if waits:
            run.answer(sent)
        run.strike("power-cut", at_early_ack=cut)
        yield f"holds: {name}", run.read(2).counts("durability", "held-fsync"), {"add": expected}
    yield ("a timed power cut says what it lacks", crashed({}, "power-cut").untested("durability"),
           ["durability for an acknowledgement before the fsync"])


def isolation() -> Iterator[Point]:
    for name, writer, key, reader, expected in (
            ("a read of what the new primary wrote", "n2", 0, "n1", 1),
            ("a read of another key", "n2", 1, "n1", 0),
            ("a read from the new primary", "n2", 0, "n2", 0),
            ("no failover", "n1", 0, "n1", 0)):
        run = Run("counter", nodes=["n1", "n2"])
        run.done("add", ADD)
        run.read(1).answer(run.invoke("read", {"key": 0}, "n2"), value=1)
        for stage in STAGES:
            run.record("fault", "partition",
                       {"id": 1, "nodes": ["n1"], "result": "confirmed", "stage": stage})
            if stage == "proved":
                run.answer(run.invoke("add", ADD, writer))
                run.answer(run.invoke("read", {"key": key}, reader), "fail")
        yield (f"isolation: {name}",
               (run.read(2).counts("stale_read", "isolated-read"), len(run.untested("stale"))),
               ({"": expected}, 1 - expected))


def main() -> None:
    points = [*survivors(), *reach(), *retries(), *late_holders(), *holds(), *isolation()]
    print(f"1..{len(points)}")
    for number, (name, result, expected) in enumerate(points, 1):
        print(f"{'ok' if result == expected else 'not ok'} {number} - {name}")
        if result != expected:
            print(f"# expected {expected}, got {result}")


main()
