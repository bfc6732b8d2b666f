# SPDX-License-Identifier: Apache-2.0
"""Builds a history of jobs from events at given times, in seconds, and checks it."""
import itertools
import json
import os
import subprocess
import tempfile
from typing import Any

Json = dict[str, Any]
CHECK = os.path.join(os.environ.get("ORDEAL_BUILDDIR", "build"), "ordeal-check")
DB, API, *WORKERS = NODES = ["n1", "n2", "n3", "n4"]
STRICT: Json = {"dead_letters": False, "resume": "0s", "exclusive": True, "prefetch": False,
                "rebalances": False}
UNSET: Json = dict.fromkeys(STRICT)
numbers = itertools.count(1)


def point(name: str, got: object, expected: object) -> None:
    print("ok" if got == expected else "not ok", next(numbers), "-", name)
    if got != expected:
        print(f"# got {got!r}, expected {expected!r}")


def plan() -> None:
    print(f"1..{next(numbers) - 1}")


class Story:
    def __init__(self, **downstream: Any) -> None:
        """The keys are strict by default, and None leaves one unset."""
        keys = {"lease": "4s"} | STRICT | downstream
        self.meta: Json = {"scenario": "s", "system": "queue", "workload": "jobs", "model": "jobs",
                           "nodes": NODES, "portless": WORKERS,
                           "downstream": {key: one for key, one in keys.items() if one is not None}}
        self.events: list[Json] = []

    def having(self, **meta: Any) -> "Story":
        self.meta |= meta
        return self

    def add(self, at: float, kind: str, function: str, fields: Json, **rest: Any) -> "Story":
        self.events.append({"time": round(at * 1e9), "type": kind, "f": function,
                            "fields": fields, **rest})
        return self

    def note(self, at: float, name: str, **fields: Any) -> "Story":
        return self.add(at, "note", name, fields, node=WORKERS[0])

    def submit(self, at: float, job: object, outcome: str = "ok", operation: int = 0,
               function: str = "submit", **result: Any) -> "Story":
        same = {"process": len(self.events), "node": API,
                "op": f"{operation or 1000 + len(self.events):032x}"}
        self.add(at, "invoke", function, {"job": job, "mutation": True}, **same)
        return self.add(at + 0.005, outcome, function, result, **same)

    def request(self, at: float, function: str, args: Json, result: Json, process: int,
                took: float = 0.005) -> "Story":
        self.add(at, "invoke", function, args, process=process, node=API)
        return self.add(at + took, "ok", function, result, process=process, node=API)

    def mutate(self, at: float, function: str, result: Json | None, **args: Any) -> "Story":
        """Without a result, the server answers 409."""
        self.request(at, function, args | {"mutation": True}, result or {}, len(self.events))
        if result is None:
            self.events[-1] |= {"type": "fail", "error": "http_409"}
        return self

    def read(self, at: float, job: int, state: str | None, took: float = 0.005) -> "Story":
        return self.request(at, "state", {"job": job, "mutation": False}, {"value": state},
                            len(self.events), took)

    def call(self, at: float, job: object, node: str = WORKERS[0], took: float = 0.05,
             end: str = "answered", held: bool = False, **words: object) -> "Story":
        number = {"id": len(self.events)}
        words = {"step": "POST /charges", "job": job, "result": "effect"} | words
        self.add(at, "note", "call",
                 number | {key: str(one) for key, one in words.items() if one is not None},
                 node=node)
        return self.add(at + took, "note", "call_end",
                        number | {"end": end} | ({"held_ns": round(took * 1e9)} if held else {}),
                        node=node)

    def job(self, at: float, job: object, **call: Any) -> "Story":
        return self.submit(at, job).call(at + 0.01, job, **call)

    def fault(self, at: float, name: str, took: float = 1, node: str = WORKERS[0],
              **fields: Any) -> "Story":
        same = {"id": len(self.events), "nodes": [node], "result": "confirmed"} | fields
        for stage in "journalled", "injected", "proved":
            self.add(at, "fault", name, same | {"stage": stage})
        for stage in "proved_before_heal", "healed", "proved_healed":
            self.add(at + took, "fault", name, same | {"stage": stage})
        return self

    def wait(self, at: float = 100, took: float = 40, **fields: Any) -> "Story":
        return self.note(at + took, "backlog", from_ns=round(at * 1e9),
                         waited_ns=round(took * 1e9), **fields)

    def text(self, until: float = 1e9) -> str:
        """Calls get their ids in the order of time."""
        ids: dict[int, int] = {}
        lines = [{"ordeal-history": 1, "meta": self.meta}]
        for event in sorted(self.events, key=lambda one: one["time"]):
            if event["f"] in ("call", "call_end"):
                number = ids.setdefault(event["fields"]["id"], len(ids) + 1)
                event = event | {"fields": event["fields"] | {"id": number}}
            if event["time"] <= until * 1e9:
                lines.append(event)
        lines.append({"ordeal-history-seal": {"events": len(lines) - 1}})
        return "".join(json.dumps(line) + "\n" for line in lines)

    def analyze(self, until: float = 1e9) -> Json:
        with tempfile.NamedTemporaryFile("w", suffix=".jsonl") as history:
            history.write(self.text(until))
            history.flush()
            return dict(json.loads(subprocess.run([CHECK, history.name, "--format=json"],
                                                  stdout=subprocess.PIPE).stdout))


def outcome_of(analysis: Json) -> str:
    """Returns the signatures of the findings, or else the verdict."""
    return "; ".join(sorted(one["signature"] for one in analysis.get("findings", []))) or str(
        analysis["verdict"])


def asked(analysis: Json) -> list[str]:
    """Returns the lines of YAML between which the checkers cannot decide."""
    return [*dict.fromkeys(key[value] for one in analysis["checkers"]
                           for key in one.get("unset_keys", []) for value in ("strict", "lenient"))]


def entry(analysis: Json, name: str) -> Json:
    """Returns the keys of a checker and of its property."""
    return {key: value for one in analysis["properties"] + analysis["checkers"]
            if name in (one.get("checker"), one.get("property")) for key, value in one.items()}
