#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The checker duplicate_execution on seeded histories with overlapping attempts."""
import itertools
import json
import os
import random
import subprocess
from typing import Any, Iterator

CHECK = os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal-check")
SEED = int(os.environ.get("ORDEAL_SEED", 1))
TRIALS = int(os.environ.get("ORDEAL_TRIALS", 10))
# A model's mutation and its read.
FUNCTIONS = {"counter": ("add", "read"), "set-full": ("add", "read"),
             "total-queue": ("enqueue", "drain"), "unique-ids": ("generate", "")}
VICTIM, BYSTANDER = 20, 30


class World:
    """Each client is a generator, and a seed interleaves their steps."""

    def __init__(self, model: str, bug: str, seed: int) -> None:
        self.model, self.bug, self.random = model, bug, random.Random(seed)
        self.events: list[dict[str, Any]] = []
        self.applied: list[int] = []
        self.results: dict[int, dict[str, int]] = {}

    def record(self, **event: Any) -> None:
        self.events.append({"time": len(self.events) * 1000000, **event})

    def execute(self, number: int, value: int) -> dict[str, int]:
        if number not in self.results or (self.bug, number) == ("twice", VICTIM):
            times = {("missing", VICTIM): 0, ("unrelated", BYSTANDER): 2}
            self.applied += [value] * times.get((self.bug, number), 1)
            self.results[number] = {"value": len(self.applied)} if "ids" in self.model else {}
        return self.results[number]

    def mutate(self, number: int) -> Iterator[None]:
        value = 1000000 if number == BYSTANDER else number
        outcomes = {VICTIM: ["unknown", "ok", "ok"], BYSTANDER: ["ok"]}.get(
            number, [*self.random.choices(["ok", "unknown", "fail"], k=number % 3), "ok"])
        for attempt, outcome in enumerate(outcomes, 1):
            same = {"process": len(self.events), "f": FUNCTIONS[self.model][0], "node": "n1",
                    "op": f"{number:032x}", "attempt": attempt}
            args = {} if "ids" in self.model else {"key": 0, "value": value}
            self.record(type="invoke", fields={**args, "mutation": True}, **same)
            yield
            arrives = outcome == "ok" or outcome == "unknown" and self.random.random() < 0.5
            result = self.execute(number, value) if arrives else {}
            yield
            self.record(type=outcome, **same,
                        fields={**result, "at": len(self.events)} if outcome == "ok" else {})

    def read(self) -> Iterator[None]:
        same = {"process": len(self.events), "f": FUNCTIONS[self.model][1], "node": "n1"}
        if same["f"]:
            self.record(type="invoke", fields={"key": 0, "mutation": False}, **same)
            yield
            value = sum(self.applied) if self.model == "counter" else self.applied[:]
            self.applied = [] if same["f"] == "drain" else self.applied
            yield
            self.record(type="ok", fields={"value": value}, **same)

    def history(self, window: dict[str, Any]) -> str:
        waiting = [step for number in range(1, 60) for step in (self.mutate(number), self.read())]
        while waiting:
            client = self.random.choice(waiting[:3])
            if next(client, "done") == "done":
                waiting.remove(client)
        self.record(type="note", f="phase", fields={"name": "sweep2"})
        list(self.read())
        meta = {"system": "s", "scenario": "s", "model": self.model, "remembers": True,
                "retries": window, "stale_reads": False}
        return "".join(json.dumps(line) + "\n" for line in [
            {"ordeal-history": 1, "meta": meta}, *self.events,
            {"ordeal-history-seal": {"events": len(self.events)}}])


def check(history: str) -> Any:
    done = subprocess.run([CHECK, "--format=json", "--checker=duplicate_execution", "-"],
                          input=history, stdout=subprocess.PIPE, text=True, check=False)
    return json.loads(done.stdout)


def signatures(history: str) -> list[str]:
    return [finding["signature"] for finding in check(history)["findings"]]


def untested(result: Any) -> Any:
    """Returns what a pass leaves out if 'refund' answers result(number, amount, attempt)."""
    meta = {"system": "s", "scenario": "s", "model": "none", "own": "operations",
            "remembers": True, "retries": {"same": ["id"]}}
    lines: list[Any] = [{"ordeal-history": 1, "meta": meta}]
    for number, attempt in itertools.product(range(100, 160), [1, 2]):
        same = {"time": len(lines), "process": 0, "op": f"{number:032x}", "attempt": attempt,
                "f": "refund" if number % 2 else "charge"}
        answer = result(number, number % 7, attempt) if number % 2 else {"id": number}
        lines += [{**same, "type": "invoke", "fields": {"amount": number % 7, "mutation": True}},
                  {**same, "type": "ok", "fields": answer}]
    found = check("".join(json.dumps(line) + "\n" for line in lines))
    return found["findings"] or found["checkers"][0]["untested"]


def retried_cas(first: Any, second: Any) -> list[str]:
    """Returns the signatures if the two attempts of one compare-and-set get these results."""
    meta = {"system": "s", "scenario": "s", "model": "cas-register", "remembers": True}
    lines: list[Any] = [{"ordeal-history": 1, "meta": meta}]
    write = {"key": 0, "value": 1}
    cas = {"key": 0, "expected": 1 if first["code"] == "ok" else 3, "value": 2}
    for number, function, attempt, args, result in (
            (1, "write", 1, write, {}), (2, "cas", 1, cas, first), (2, "cas", 2, cas, second)):
        same = {"time": len(lines), "process": 0, "op": f"{number:032x}", "attempt": attempt,
                "f": function}
        lines += [{**same, "type": "invoke", "fields": {**args, "mutation": True}},
                  {**same, "type": "ok", "fields": {"key": 0, **result}}]
    return signatures("".join(json.dumps(line) + "\n" for line in lines))


def late_original(outcome: str) -> list[str]:
    """An add is retried, a read is right, and the next one has the amount twice."""
    meta = {"system": "s", "scenario": "s", "model": "counter", "remembers": True,
            "stale_reads": False}
    lines: list[Any] = [{"ordeal-history": 1, "meta": meta}]
    for attempt, end in enumerate([outcome, "ok"], 1):
        same = {"time": len(lines), "process": attempt, "op": f"{1:032x}", "attempt": attempt,
                "f": "add"}
        lines += [{**same, "type": "invoke", "fields": {"key": 0, "value": 5, "mutation": True}},
                  {**same, "type": end, "fields": {}}]
    for value in 5, 10:
        same = {"time": len(lines), "process": 0, "f": "read"}
        lines += [{**same, "type": "invoke", "fields": {"key": 0, "mutation": False}},
                  {**same, "type": "ok", "fields": {"value": value}}]
    return signatures("".join(json.dumps(line) + "\n" for line in lines))


def register_steps(steps: str) -> str:
    """Returns the history of sequential steps: w5 writes 5, d deletes, r5 reads 5, r reads nil,
    and a number retries the step with that index."""
    meta = {"system": "s", "scenario": "s", "model": "cas-register", "remembers": True,
            "stale_reads": False}
    lines: list[Any] = [{"ordeal-history": 1, "meta": meta}]
    words = steps.split()
    for index, word in enumerate(words):
        first = int(word) if word.isdigit() else index
        letter, value = words[first][0], int(words[first][1:] or 0) or None
        same = {"time": len(lines), "process": 0,
                "f": {"w": "write", "d": "delete", "r": "read"}[letter]}
        if letter != "r":
            same |= {"op": f"{first + 1:032x}", "attempt": 1 if first == index else 2}
        args = {"key": 0, "mutation": letter != "r"} | ({"value": value} if letter == "w" else {})
        lines += [{**same, "type": "invoke", "fields": args},
                  {**same, "type": "ok", "fields": {"value": value} if letter == "r" else {}}]
    lines.append({"ordeal-history-seal": {"events": len(lines) - 1}})
    return "".join(json.dumps(line) + "\n" for line in lines)


EFFECTS = {"": [], "twice": ["duplicate_execution: effect applied twice"], "unrelated": [],
           "missing": ["duplicate_execution: duplicate without effect"]}
CASES = [*((model, bug, {}, expected) for model in list(FUNCTIONS)[:3]
           for bug, expected in EFFECTS.items()),
         ("unique-ids", "", {}, []),
         ("unique-ids", "", {"same": ["at"]}, ["duplicate_execution"]),
         ("unique-ids", "twice", {"for": "1h"}, ["duplicate_execution"]),
         ("unique-ids", "twice", {"for": "1ms"}, [])]
for point, (model, bug, window, expected) in enumerate(CASES, 1):
    wrong = {seed: found for seed in range(SEED, SEED + TRIALS)
             if (found := signatures(World(model, bug, seed).history(window))) != expected}
    print(f"{'not ok' if wrong else 'ok'} {point} - {model}, {bug or 'honest'}, {window}")
    if wrong:
        print(f"# expected {expected}; by seed: {wrong}")
RESULTS = {"generated": lambda number, amount, attempt: {"id": number},
           "generated and replayed as a float": lambda number, _, attempt: {
               "id": number if attempt == 1 else ["json:", f"{number}.0"]},
           "constant": lambda number, amount, attempt: {"id": "ok"},
           "echoed": lambda number, amount, attempt: {"id": amount},
           "computed": lambda number, amount, attempt: {"id": amount * 100 + 50},
           "left out of replays": lambda number, _, attempt: {"id": number} if attempt == 1 else {}}
for point, (name, result) in enumerate(RESULTS.items(), len(CASES) + 1):
    good = untested(result) == ([] if "generated" in name else ["refund"])
    print(f"{'ok' if good else 'not ok'} {point} - what a result that is {name} can show")
point += 1
unused = check(World("counter", "", SEED).history({"reuse": "refused"}))["checkers"][0]["untested"]
print(f"{'ok' if unused == ['reused keys'] else 'not ok'} {point} - 'reuse' needs a reused key")
for outcome, expected in ("unknown", EFFECTS["twice"]), ("ok", []):
    point += 1
    found = late_original(outcome)
    print(f"{'ok' if found == expected else 'not ok'} {point} - a late original, {outcome}")
for first, second, expected in (
        ({"code": "ok"}, {"code": "value_mismatch", "value": 2}, ["duplicate_execution"]),
        ({"code": "value_mismatch", "value": 1}, {"code": "value_mismatch"}, []),
        ({"code": "value_mismatch", "value": 1}, {}, [])):
    point += 1
    found = retried_cas(first, second)
    print(f"{'ok' if found == expected else 'not ok'} {point} - {first}, then {second}: {found}")
for name, steps, bug in (
        ("a write came back", "w1 w2 0 r1", "twice"),
        ("a delete came back", "w1 d w2 r2 1 r", "twice"),
        ("the older of two deletes came back", "d w1 d w2 0 r", "twice"),
        ("a value that was written twice came back", "w1 w1 w2 0 r1", "twice"),
        ("a deduplicated delete", "w1 d w2 1 r2", ""),
        ("a later delete explains nil", "w1 d w2 d 1 r", ""),
        ("the write was lost before the retry", "w1 d w2 r 1 r", ""),
        ("a missing key that no delete explains", "w1 w2 r 0 r1", ""),
        ("the retry came before the write", "w1 d 1 w2 r", "")):
    point += 1
    found = signatures(register_steps(steps))
    print(f"{'ok' if found == EFFECTS[bug] else 'not ok'} {point} - {name}: {found}")
for steps, functions in (("w1 w2 0 r2 d", ["delete"]), ("w1 d w2 1 r2", ["write"]),
                         ("w1 d w2 0 1 r2", [])):
    point += 1
    found = check(register_steps(steps))["checkers"][0]["untested"]
    print(f"{'ok' if found == functions else 'not ok'} {point} - untested after {steps}: {found}")
print(f"1..{point}")
