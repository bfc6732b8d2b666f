# SPDX-License-Identifier: Apache-2.0
"""Seeded runs of each workload, with retries, timeouts and optional bugs."""
import json
import os
import subprocess
import sys
from typing import Any, Iterator, Optional

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "opportunities"))
from worlds import READS, Json, World  # noqa: E402

BUILD = os.environ["ORDEAL_BUILDDIR"]
SEED = int(os.environ.get("ORDEAL_SEED", 1))
NIGHTLY = bool(os.environ.get("ORDEAL_NIGHTLY"))
TTL_MS = 60


class Points:
    def __init__(self) -> None:
        self.count = 0

    def add(self, name: str, problems: list[Any]) -> None:
        self.count += 1
        print(f"{'not ok' if problems else 'ok'} {self.count} - {name}")
        for problem in problems[:3]:
            print(f"# {problem}")

    def finish(self) -> None:
        print(f"1..{self.count}")


def check(text: str, *options: str) -> Json:
    """Returns the result of 'ordeal check'; for an error, its message is the verdict."""
    done = subprocess.run([f"{BUILD}/ordeal-check", "--format=json", "-j1", *options, "-"],
                          input=text, capture_output=True, text=True)
    assert done.returncode in (0, 1, 2, 64), (done.returncode, done.stderr, text)
    return {"verdict": done.stderr, "findings": [], "stderr": done.stderr,
            **json.loads(done.stdout or "{}")}


def signatures(result: Json) -> list[str]:
    return sorted(finding["signature"] for finding in result["findings"])


def lines(objects: list[Json]) -> str:
    return "".join(json.dumps(one) + "\n" for one in objects)


class Store(World):
    """The bug 'forgets' executes retries again, and 'stale' repeats old responses."""

    def __init__(self, model: str, seed: int, remembers: bool, bug: str = "") -> None:
        self.remembers, self.bug = remembers, bug
        self.operations = 0
        self.responses: dict[str, Json] = {}
        super().__init__(model, seed)
        if remembers:
            self.meta.update(remembers=True, retries={"for": "forever"})

    def apply(self, f: str, args: Json) -> Optional[Json]:
        if f == "acquire" and self.bug == "stale":
            self.state.clear()
        if f in ("free", "release"):
            self.state[args.get("value", 0)] = True
        result = super().apply(f, args)
        if result is None or self.bug != "stale":
            return result
        first = self.responses.setdefault(json.dumps([f, args]), result)
        return first if self.rng.random() < 0.5 else result

    def call(self, f: str, args: Json, lost: bool = False,
             answer: Optional[Json] = None) -> Iterator[None]:
        if f in READS or not self.remembers:
            yield from super().call(f, args, lost, answer)
            return
        self.operations += 1
        operation, result = f"{self.operations:032x}", None
        outcomes = self.rng.choice([["ok"], ["ok", "ok"], ["unknown", "fail", "ok"]])
        for attempt, outcome in enumerate(outcomes, 1):
            same = {**self.invoke(f, args), "op": operation, "attempt": attempt}
            self.events[-1].update(same)
            yield
            if outcome != "fail" and self.bug == "forgets" and f != "acquire":
                result = None
            while result is None:
                result = self.apply(f, args)
                yield
            self.record(outcome, fields=result if outcome == "ok" else {}, **same)
            yield
        if answer is not None:
            answer.update(result or {})

    def text(self) -> str:
        return lines([{"ordeal-history": 1, "meta": self.meta}, *self.events,
                      {"ordeal-history-seal": {"events": len(self.events)}}])


class Seats(Store):
    """Holders come again. The bug 'careless' grants a seat that is taken."""

    def __init__(self, seed: int, remembers: bool, bug: str = "") -> None:
        self.ttl_ms = TTL_MS * (seed % 2)
        super().__init__("reservations", seed, remembers, bug)

    def apply(self, f: str, args: Json) -> Optional[Json]:
        seat = args["resource"]
        holder, token, deadline = self.state.get(seat, (None, 0, 0))
        if deadline and deadline < self.ms:
            holder = None
        if f == "read":
            return {"value": None if self.bug == "stale" else holder}
        if f == "reserve" and (holder is None or self.bug == "careless"):
            holder, token = args["holder"], self.value()
            deadline = self.ttl_ms and self.ms + self.ttl_ms
        if holder != args["holder"]:
            return {"code": "refused"}
        self.state[seat] = (None if f == "release" else holder, token,
                            deadline if f == "reserve" else 0)
        return {"token": token} if f == "reserve" else {}

    def client(self, number: int) -> Iterator[None]:
        for _ in range(30):
            f = self.rng.choice(["reserve", "reserve", "confirm", "release", "release", "read"])
            args = {"resource": self.rng.randrange(2)}
            if f != "read":
                args["holder"] = number
            if f == "reserve":
                args["ttl_ms"] = self.ttl_ms
            yield from self.call(f, args, self.rng.random() < 0.04)


class Fenced(Store):
    """The workload locked_register. The bug 'careless' accepts any token."""

    def __init__(self, seed: int, remembers: bool, bug: str = "") -> None:
        self.token = 0
        super().__init__("cas-register", seed, remembers, bug)

    def apply(self, f: str, args: Json) -> Optional[Json]:
        if f != "acquire":
            return super().apply(f, args)
        self.token += 1
        return {"token": self.token}

    def client(self, number: int) -> Iterator[None]:
        for _ in range(8):
            grant: Json = {"lock": 0, "client": number}
            yield from self.call("acquire", dict(grant), answer=grant)
            if self.rng.random() < 0.5:
                yield from self.call("read", {"key": 0})
            args = {**grant, "key": 0, "expected": self.state.get(0), "value": self.value()}
            same = {**self.invoke("cas", args), "op": f"{10**9 + len(self.events):032x}"}
            self.events[-1].update(same)
            if grant["token"] == self.token or self.bug == "careless":
                self.record("ok", fields=self.apply("cas", args) or {}, **same)
            else:
                self.record("fail", fields={}, **same)
            yield from [None] * self.rng.randrange(20)
