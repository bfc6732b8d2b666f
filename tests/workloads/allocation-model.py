#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Holds the model of allocation against a search of all orders, for each combination of features.

A small pool sometimes lies. The checker may accuse it only if no order explains the history, and
must if the history is sequential. ordeal-verify must accept each certificate, and not its opposite.
"""
import functools
import itertools
import json
import math
import os
import random
import runpy
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

Json = dict[str, Any]
BUILD = os.environ["ORDEAL_BUILDDIR"]
VERIFY = runpy.run_path(os.environ["ORDEAL_SRCDIR"] + "/analyzer/explain/ordeal-verify")
TTL_MS, SAFE_MS, UNITS, CALLS = 4000, 3000, 2, 8


class Features(NamedTuple):
    picks: bool
    fenced: bool
    bundle: bool
    tokens: bool
    ttl: bool
    renew: bool
    confirm: bool
    write: bool
    stock: bool


@dataclass
class Call:
    f: str
    holder: int
    units: tuple[int, ...]
    token: int
    outcome: str  # ok, refused or unknown
    sent: float = 0
    ended: float = 0


@dataclass
class Pool:
    """It answers as a correct one would, except now and then."""
    has: Features
    rng: random.Random
    held: dict[int, tuple[Call, float]] = field(default_factory=dict)
    grants: list[Call] = field(default_factory=list)
    confirmed: set[int] = field(default_factory=set)

    def lies(self) -> bool:
        return self.rng.random() < 0.25

    def grant(self, now: float, holder: int) -> Call:
        units = tuple(self.rng.sample(range(UNITS), 2 if self.has.bundle and holder % 3 else 1))
        taken = Counter(unit for one, _ in self.held.values() for unit in one.units)
        room = all(taken[unit] <= self.has.stock for unit in units)
        call = Call("grant", holder, units, holder - 3 * (self.rng.random() < 0.1) + 10,
                    "ok" if room or self.lies() else "refused")
        if call.outcome == "ok":
            self.held[holder] = call, now + TTL_MS if self.has.ttl else math.inf
            self.grants.append(call)
        return call

    def serve(self, now: float, number: int) -> Call:
        self.held = {holder: one for holder, one in self.held.items() if one[1] > now}
        f = self.rng.choice(["grant", "grant", "free"] + [
            name for name in ("renew", "confirm", "write", "write") if getattr(self.has, name)])
        own = self.rng.choice(self.grants) if self.grants else None
        if own is None or f == "grant" or (
                f in ("renew", "confirm") and own.holder in self.confirmed):
            return self.grant(now, number)
        holds = own.holder in self.held
        if f == "free":
            self.held.pop(own.holder, None)
        elif holds and f != "write":
            self.held[own.holder] = own, now + TTL_MS if f == "renew" else math.inf
        if f == "confirm":
            self.confirmed.add(own.holder)
        return Call(f, own.holder, own.units, own.token,
                    "ok" if holds != self.lies() or f == "free" else "refused")


def draw(has: Features, rng: random.Random, sequential: bool) -> list[Call]:
    pool, now = Pool(has, rng), 1000
    calls: list[Call] = []
    for number in range(CALLS):
        now += rng.choice([100, 100, 100, 1700, 4500])
        call = pool.serve(now, number)
        own = next((one for one in calls if one.holder == call.holder), None)
        call.sent = now - 20 - number - (not sequential) * rng.choice([0, 0, 100, 200])
        call.sent = max(call.sent, own.ended + 0.01 * number if own else 0)
        call.ended = max(now, call.sent) + 20 + number + (not sequential) * rng.choice([0, 0, 200])
        if not sequential and rng.random() < 0.12:
            call.outcome = "unknown"
            pool.grants = [one for one in pool.grants if one is not call]
        calls.append(call)
    return calls


class State(NamedTuple):
    now: float
    held: frozenset[tuple[int, int, float]]  # unit, holder, and from when it may expire
    owners: tuple[tuple[int, ...], ...]  # of each unit, in the order of their grants
    writers: tuple[int, ...]  # of each unit: the place in its owners of the latest one
    freed: frozenset[int]


def take(has: Features, s: State, call: Call, tokens: dict[int, int]) -> Iterator[State]:
    """A renewal or a confirm may revive a grant, if nothing speaks against that."""
    until = call.sent + SAFE_MS if has.ttl and call.f != "confirm" else math.inf
    held, owners = set(s.held), list(s.owners)
    for unit in call.units:
        own = [one for one in held if one[:2] == (unit, call.holder)]
        others = [tokens[one] for one in owners[unit] if one != call.holder]
        if not own and (sum(one[0] == unit for one in held) > has.stock or (
                has.tokens and not has.stock and max(others, default=0) >= call.token)):
            return
        held.difference_update(own)
        held.add((unit, call.holder,
                  0 if call.holder in s.freed else max([until] + [one[2] for one in own])))
        owners[unit] += () if own else (call.holder,)
    yield s._replace(held=frozenset(held), owners=tuple(owners))


def step(has: Features, s: State, call: Call, tokens: dict[int, int],
         refusals: bool) -> Iterator[State]:
    own = {one for one in s.held if one[1] == call.holder}
    holds = len(own) == len(call.units)
    if call.f == "free":
        after = s._replace(held=s.held - own, freed=s.freed | {call.holder})
        yield after
        if not has.fenced and not holds:
            yield after._replace(held=frozenset(
                one for one in s.held if one[0] not in call.units))
    elif call.outcome == "refused":
        if not (refusals and holds and call.f in ("renew", "confirm")):
            yield s
    elif call.f != "grant" and not has.fenced and not holds:
        yield s
    elif call.f != "write":
        yield from take(has, s, call, tokens)
    elif has.stock or not has.fenced:
        yield s
    else:
        places = {unit: max((at for at, one in enumerate(s.owners[unit]) if one == call.holder),
                            default=0) for unit in call.units}
        if all(place >= s.writers[unit] for unit, place in places.items()):
            yield s._replace(writers=tuple(
                places.get(unit, old) for unit, old in enumerate(s.writers)))


def is_explained(has: Features, calls: list[Call], refusals: bool) -> bool:
    tokens = {call.holder: call.token for call in calls}

    @functools.cache
    def search(left: frozenset[int], s: State) -> bool:
        due = min((calls[i].ended for i in left if calls[i].outcome != "unknown"), default=None)
        if due is None or s.now > due:
            return due is None
        return any(search(left, s._replace(now=max(s.now, one[2]), held=s.held - {one}))
                   for one in s.held) or any(
            search(left - {i}, after) for i in left if calls[i].sent <= due for after in step(
                has, s._replace(now=max(s.now, calls[i].sent)), calls[i], tokens, refusals))

    return search(frozenset(range(len(calls))),
                  State(0, frozenset(), ((),) * UNITS, (0,) * UNITS, frozenset()))


def fields_of(has: Features, call: Call) -> tuple[str, Json, Json]:
    units = list(call.units) if has.bundle else call.units[0]
    where = {"value" if has.picks else "resources" if has.bundle else "resource": units}
    args: Json = {"holder": call.holder, "mutation": True}
    result: Json = {"code": call.outcome}
    if has.ttl and call.f in ("grant", "renew"):
        args["ttl_ms"] = TTL_MS
    if call.f != "grant":
        return "release" if call.f == "free" and not has.picks else call.f, args | where, result
    args |= {"stock": 2} if has.stock else {}
    if call.outcome == "ok":
        result |= (where if has.picks else {}) | ({"token": call.token} if has.tokens else {})
    return ("allocate", args, result) if has.picks else ("reserve", args | where, result)


def text_of(has: Features, calls: list[Call]) -> str:
    meta: Json = {"scenario": "s", "system": "pool", "model": "reservations", "tokens": "fencing"}
    events: list[Json] = []
    for number, call in enumerate(calls):
        f, args, result = fields_of(has, call)
        same = {"f": f, "process": number, "node": "n1"}
        events.append(same | {"time": round(call.sent * 1e6), "type": "invoke", "fields": args})
        events.append(same | {"time": round(call.ended * 1e6)} | (
            {"type": "unknown"} if call.outcome == "unknown" else {"type": "ok", "fields": result}))
    if has.picks:
        meta["picks"] = {"fenced": has.fenced}
    return "".join(json.dumps(line) + "\n" for line in [
        {"ordeal-history": 1, "meta": meta}, *sorted(events, key=lambda one: one["time"]),
        {"ordeal-history-seal": {"events": len(events)}}])


def verifies(certificate: Json, text: str) -> bool | None:
    try:
        return bool(VERIFY["judge"](certificate, text.encode(), math.inf))
    except VERIFY["Reject"]:
        return False
    except VERIFY["CannotJudge"]:
        return None


def try_case(has: Features, calls: list[Call], sequential: bool, work: str) -> tuple[str, str]:
    """Returns the checker's verdict, and the law that the case breaks or ''."""
    text = text_of(has, calls)
    with open(f"{work}/h.jsonl", "w") as history:
        history.write(text)
    subprocess.run([f"{BUILD}/ordeal-check", history.name, "--jobs=1", "--certificate",
                    f"{work}/c.json"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    with open(f"{work}/c.json") as saved:
        proof = json.load(saved)
    os.remove(saved.name)
    verdict, lost = proof["verdict"], proof.get("anomaly") == "lost-reservation"
    if verdict == "invalid" and is_explained(has, calls, lost):
        return verdict, "sound"
    if verdict != "invalid" and sequential and not is_explained(has, calls, False):
        return verdict, "complete"
    opposite = proof | {"verdict": "valid" if verdict == "invalid" else "invalid"}
    if verdict != "unknown" and not lost and (
            not verifies(proof, text) or verifies(opposite, text)):
        return verdict, "verified"
    return verdict, ""


def main() -> None:
    seed, rounds = os.environ.get("ORDEAL_SEED", "1"), int(sys.argv[1]) if sys.argv[1:] else 2
    combinations = [has for has in itertools.starmap(Features, itertools.product(
        (False, True), repeat=len(Features._fields)))
        if (has.picks or has.fenced) and (has.ttl or not has.renew)]
    counts: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as work:
        for has, number in itertools.product(combinations, range(rounds)):
            calls = draw(has, random.Random(f"{seed} {has} {number}"), number % 2 == 0)
            verdict, broken = try_case(has, calls, number % 2 == 0, work)
            counts.update([verdict, broken])
            if broken and counts[broken] <= 3:
                print(f"# not {broken}: {verdict}, {has}", *calls, sep="\n#   ")
    print(f"# {len(combinations)} combinations: {dict(counts)}")
    laws = {"a violation has no order": counts["sound"] == 0,
            "a sequential history without an order is a violation": counts["complete"] == 0,
            "ordeal-verify agrees": counts["verified"] == 0,
            "both verdicts are frequent":
            min(counts["valid"], counts["invalid"]) > len(combinations) * rounds / 8}
    for number, (name, holds) in enumerate(laws.items(), 1):
        print("ok" if holds else "not ok", number, "-", name)
    print(f"1..{len(laws)}")


main()
