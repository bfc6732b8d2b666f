#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A read misses acknowledged writes. They come back (stale), or they do not (lost).

Known findings match by signature, so the loss needs one that no stale read has or had.
"""
import copy
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Iterator, Optional

from worlds import History, Json, World

SEED = int(os.environ.get("ORDEAL_SEED", "1"))
SEEDS = range(SEED, SEED + int(os.environ.get("ORDEAL_TRIALS", "5")))
LINEARIZABLE = ("register cas-register multi-register kv counter set fifo-queue stack").split()
LOSSES = {**{model: f"linearizable: {model}, lost write" for model in LINEARIZABLE},
          **{model: f"{model}: lost" for model in
             "set-full total-queue kafka list-append rw-register bank monotonic".split()},
          "pn-counter": "pn-counter: wrong final value, too low"}
# The models whose operations the honest store has under another name.
STORES = {"register": "cas-register", "set": "set-full", "stack": "fifo-queue"}
QUEUES = ("total-queue", "fifo-queue")
Point = tuple[str, Any, Any]  # what is claimed, the result, the right result


class Rollback(World):
    """After a seeded load, a power cut takes the store back by a few writes."""

    def __init__(self, model: str, seed: int, lost: bool) -> None:
        self.name = model
        super().__init__(STORES.get(model, model), 2 * seed + 1)
        self.meta["model"] = model
        self.read_all()
        old = copy.deepcopy(self.state)
        for _ in range(self.rng.randint(1, 4)):
            self.change()
        self.fault("power-cut")
        new, self.state = self.state, old
        self.read_all()
        self.state = old if lost else new
        if model in ("counter", "bank", "set-full", "list-append") and seed % 2 == 0:
            for _ in range(10):
                self.interleave([self.call(*self.draw()) for _ in range(3)])
        self.record("note", "phase", {"name": "sweep"})
        self.read_all(True)

    def final_reads(self) -> list[tuple[str, Json]]:
        return []

    def draw(self) -> tuple[str, Json]:
        f, args = super().draw()
        return self.draw() if (f, self.name) == ("cas", "register") else (f, args)

    def invoke(self, f: str, args: Json, node: str = "n1") -> Json:
        names = {"enqueue": "push", "dequeue": "pop"} if self.name == "stack" else {}
        self.meta |= {"own": "operations"} if names else {}
        return super().invoke(names.get(f, f), args, node)

    def apply(self, f: str, args: Json) -> Optional[Json]:
        if (f, self.name) == ("dequeue", "stack") and self.state.get(args["key"]):
            return {"value": self.state[args["key"]].pop()}
        return super().apply(f, args)

    def change(self) -> None:
        """Its amount is more than indeterminate additions can explain."""
        before = copy.deepcopy(self.state)
        self.values += 10**4 * (self.name == "pn-counter")
        while self.state == before:
            f, args = self.draw()
            if f != "dequeue":
                self.interleave([self.call(f, args)])

    def read_all(self, final: bool = False) -> None:
        for key in range(2):
            args: Json = {"key": key, **({"final-read": True} if final else {})}
            if self.model in ("list-append", "rw-register", "multi-register"):
                reads = [("txn", {"value": [["r", k, None] for k in range(3)]})]
            elif self.model in QUEUES and not (final and self.model == "total-queue"):
                reads = [("dequeue", args)] * (len(self.state.get(key, [])) + 1)
            else:
                reads = [{"total-queue": ("drain", args), "kv": ("get", args), "bank": ("read", {}),
                          "kafka": ("poll", {**args, "offset": 0}),
                          "monotonic": ("read", {"counters": [0, 1]})
                          }.get(self.model, ("read", args))]
            for read in reads:
                self.interleave([self.call(*read)])


class PoorBank(World):
    """A short run without faults or timeouts, in which many transfers are
    refused. Three others take effect so many times, and reads may lag."""

    def __init__(self, seed: int, times: int, stale: bool) -> None:
        self.times, self.wrong = times, 0
        super().__init__("bank", seed)
        old = self.apply("read", {})
        self.wrong = 3
        self.interleave([self.client(number) for number in range(3)])
        if stale:
            self.done("read", {}, old)
        self.record("note", "phase", {"name": "sweep"})
        self.interleave([self.call("read", {})])

    def client(self, number: int) -> Iterator[None]:
        for _ in range(30):
            source, target = self.rng.sample(range(3), 2)
            yield from self.call(*self.draw())
            yield from self.call("transfer", {
                "from": source, "to": target,
                "amount": self.rng.randrange(1, 2 * 10**8)})

    def apply(self, f: str, args: Json) -> Optional[Json]:
        if args.get("from") is None:
            return super().apply(f, args)
        if self.state[args["from"]] < 2 * args["amount"]:
            return {"code": "refused"}
        self.wrong -= 1
        for _ in range(self.times if self.wrong >= 0 else 1):
            super().apply(f, args)
        return {}


def signatures(h: History) -> list[str]:
    return sorted(one["signature"] for one in h.analyze()["findings"])


def break_law(model: str, seed: int) -> Iterator[str]:
    stale = signatures(Rollback(model, seed, False))
    result = Rollback(model, seed, True).analyze()
    lost = {one["signature"]: one.get("former") for one in result["findings"]}
    states = {one["property"]: one["state"] for one in result["properties"]}
    if bool(stale) == (model in ("kafka", "pn-counter")):  # their reads may lag
        yield f"seed {seed}: the stale read is {stale}"
    if LOSSES[model] not in lost or {LOSSES[model], lost[LOSSES[model]]} & set(stale):
        yield f"seed {seed}: the stale read is {stale}, and the loss {lost}"
    if states.get("lost_write", "violated") != "violated" and model != "pn-counter":
        yield f"seed {seed}: 'no lost write' is {states['lost_write']}"


def law() -> Iterator[Point]:
    models = Path(__file__).resolve().parent.glob("../../analyzer/models/*.c")
    yield "the law has each model with reads and writes", {
        path.stem for path in models
        if re.search(r"\.access = (?!access_id)", path.read_text())} ^ set(LOSSES), set()
    for model, loss in LOSSES.items():
        yield f"only a loss is '{loss}'", [x for seed in SEEDS for x in break_law(model, seed)], []


def story(model: str, steps: str) -> History:
    """+5 adds or transfers 5, and ?5 times out; =5 reads; ! cuts the power; . waits 0.6 s;
    | begins the final reads. A bank's number is what moved from account 0 to 1, and *5 mints."""
    h, final = History(model), {}
    for account in range(2 * (model == "bank")):
        h.done("transfer", {"from": None, "to": account, "amount": 100})
    for step in steps.split():
        n = int(step[1:] or 0)
        write = (("transfer", {"from": 0, "to": 1, "amount": n}) if model == "bank"
                 else ("add", {"key": 0, "value": n}))
        if step[0] in "+?":
            h.record("ok" if step[0] == "+" else "unknown", fields={}, **h.invoke(*write))
        elif step[0] in "=*" and model == "bank":
            h.done("read", {}, {"value": [[0, 100 - n * (step[0] == "=")], [1, 100 + n]]})
        elif step[0] == "=":
            h.done("read", {"key": 0, **final}, {"value": n})
        elif step == "!":
            h.fault("power-cut")
        elif step == "|":
            h.record("note", "phase", {"name": "sweep"})
            final = {"final-read": True}
        h.ms += 600 * (step == ".")
    return h


LOW, HIGH, LOST = (f"linearizable: counter, {x}"
                   for x in ("counter too low", "counter too high", "lost write"))
STORIES = [
    ("counter", "+1 +2 ! =1 | =3", [LOW]),
    ("counter", "+1 +2 ! =1 | =1", [LOW, LOST]),
    ("counter", "+1 +2 ! =1 | =1 =3", [LOW]),
    ("counter", "+1 +2 | =5", [HIGH]),
    ("counter", "+1 ?5 =6 +2 ! | =6", [LOW, LOST]),
    ("counter", "+1 +2 ! =1 . =1 . =1 ?2 | =3", [LOW, LOST]),
    ("counter", "+1 +2 ! =1 . =1 . =1 =3 ?2 | =3", [LOW]),
    ("counter", "+1 +2 ! =1 ?2 | =3", [LOW]),
    ("bank", "+5 ! =0 | =5", ["stale_read"]),
    ("bank", "+5 ! =0 | =0", ["bank: lost", "stale_read"]),
    ("bank", "+1 +2 +4 +8 ! +16 | =17", ["bank: lost", "stale_read"]),
    ("bank", "+5 ! =0 . =0 . =0 ?5 | =5", ["bank: lost", "stale_read"]),
    ("bank", "+5 ! =0 . =0 . =0 =5 ?5 | =5", ["stale_read"]),
    ("bank", "+5 ! | =10", ["bank: wrong final value", "stale_read"]),
    ("bank", "=0 *1", ["bank: wrong total, too high"]),
    ("bank", "=0 *-1", ["bank: wrong total, too low"]),
    ("pn-counter", "+1 +2 | =1", ["pn-counter: wrong final value, too low"]),
    ("pn-counter", "+1 +2 | =5", ["pn-counter: wrong final value, too high"]),
    ("pn-counter", "+1 +2 | =5 =1", [f"pn-counter: wrong final value, too {x}"
                                     for x in ("high", "low")]),
    ("pn-counter", "+1 ?4 | =3", ["pn-counter: wrong final value"]),
]


def reservation(*final: Json) -> list[str]:
    h = History("reservations")
    h.done("reserve", {"resource": 0, "holder": 7, "ttl_ms": 60000})
    h.done("confirm", {"resource": 0, "holder": 7})
    h.done("read", {"resource": 0}, {"value": 7})
    h.fault("power-cut")
    h.done("read", {"resource": 0})
    h.record("note", "phase", {"name": "sweep"})
    for result in final:
        h.done("read", {"resource": 0}, result)
    return signatures(h)


def examples() -> Iterator[Point]:
    for model, steps, right in STORIES:
        yield f"{model}: {steps}", signatures(story(model, steps)), right
    for model, steps, stored in (("bank", "=0 *1", "bank: wrong total"),
                                 ("pn-counter", "+1 | =0", "pn-counter: wrong final value")):
        yield (f"'{stored}' still matches",
               [one.get("former") for one in story(model, steps).analyze()["findings"]], [stored])
    yield "a loss with debits is no stale read", (
        "linearizable: counter, wrong final value, too high"
        in signatures(story("counter", "+5 +-2 ! | =5"))), True
    yield "a reservation that comes back", reservation({}, {"value": 7}), ["stale_read"]
    yield "a lost one", reservation({}), ["double_allocation: lost reservation", "stale_read"]


def retried(outcomes: str, moved: int) -> list[str]:
    """One transfer of 5 has several attempts, and another is acknowledged."""
    h = story("bank", "+5")
    h.meta["remembers"] = True
    args = {"from": 0, "to": 1, "amount": 5}
    for attempt, outcome in enumerate(outcomes.split(), 1):
        same = h.invoke("transfer", args)
        refused = outcome == "refused"
        h.record("ok" if refused else outcome,
                 fields={"code": outcome} if refused else {}, **same)
        for event in h.events[-2:]:
            event.update(op="1" * 32, attempt=attempt)
    h.record("note", "phase", {"name": "sweep"})
    h.done("read", {}, {"value": [[0, 100 - moved], [1, 100 + moved]]})
    return signatures(h)


def refusals() -> Iterator[Point]:
    lasting = {"bank: lost", "bank: wrong final value"}
    for times in range(3):
        for stale in (False, True):
            found = [set(signatures(PoorBank(seed, times, stale)))
                     for seed in SEEDS]
            rest = {"stale_read"} if stale or times != 1 else set()
            yield (f"among refusals: {times} effects, stale reads {stale}",
                   [(bool(one & lasting), one - lasting) for one in found],
                   [(times != 1, rest)] * len(SEEDS))
    for outcomes in ("refused", "refused refused", "fail refused"):
        yield (f"'{outcomes}' moves nothing",
               bool(lasting & set(retried(outcomes, 10))), True)
    for outcomes in ("unknown refused", "refused unknown"):
        yield (f"'{outcomes}' is indeterminate",
               retried(outcomes, 5) + retried(outcomes, 10), [])


def texts() -> Iterator[Point]:
    for model in ("counter", "bank", "rw-register"):
        with tempfile.NamedTemporaryFile(suffix=".jsonl") as file:
            Rollback(model, SEED, True).save(file.name)
            text = subprocess.run(
                [f"{os.environ['ORDEAL_BUILDDIR']}/ordeal", "check", file.name],
                stdout=subprocess.PIPE, text=True, check=False).stdout
        yield f"the text has '{LOSSES[model]}'", LOSSES[model] in text, True


POINTS = [*examples(), *law(), *refusals(), *texts()]
for n, (claim, got, wanted) in enumerate(POINTS, 1):
    print(f"ok {n} - {claim}" if got == wanted else f"not ok {n} - {claim}\n# {got}")
print(f"1..{len(POINTS)}")
