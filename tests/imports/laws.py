#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Seeded laws of imported histories: retries, reservations, fencing tokens and version orders."""
import datetime
import decimal
import functools
import json
import random
from typing import Any, Callable

from stores import NIGHTLY, SEED, Fenced, Json, Points, Seats, Store, check, lines, signatures

SEEDS = range(SEED, SEED + (200 if NIGHTLY else 4))
points = Points()


def op_maps(store: Store, flat: bool) -> str:
    """Returns the run as a user would log it, with the fields in the value or beside it."""
    maps = []
    for event in store.events:
        fields = {k: v for k, v in event["fields"].items() if k not in ("mutation", "client")}
        one: Json = {k: event[k] for k in ("time", "process", "type", "f")}
        if fields.get("code") == "refused" and flat and "op" not in event:
            one["type"] = "fail"
        elif fields.get("code") == "refused" and flat:
            fields["value"] = "refused"
        elif event["type"] == "fail":
            one["error"] = "in-progress"
        if flat or fields.get("code") == "ok":
            fields.pop("code", None)
        if "key" in fields:
            one["key"] = fields.pop("key")
        if fields.pop("final-read", False):
            one["final?"] = True
        if "op" in event and (flat or event["type"] == "invoke"):
            key = {"Idempotency-Key": "k" + event["op"].lstrip("0")}
            one.update(key if flat else {"headers": key})
        beside = list(fields) in ([], ["value"]) or flat and type(store) is not Store
        maps.append({**one, **(fields if beside else {"value": fields})})
    return lines(maps)


def law(model: str, make: Callable[..., Store], remembers: bool, bug: str, found: str) -> None:
    """An import finds what the run finds, under the same name, and passes an honest store."""
    problems, seen = [], []
    for seed in SEEDS:
        store = make(seed, remembers, bug)
        expected = check(store.text())["verdict"] if bug else "valid"
        keyed = remembers or make is Fenced
        result = check(op_maps(store, seed // 2 % 2 == 0), "--model", model,
                       *["--idempotency-key=idempotency_key"] * keyed)
        seen += signatures(result)
        seen += [p["property"] for p in result.get("properties", [])
                 if p["state"] == "held" and not bug]
        # A refused release ends no tenure in an import, which may therefore find more.
        if result["verdict"] != expected and not (bug and result["verdict"] == "invalid"):
            problems.append((seed, expected, result["verdict"], result["findings"]))
    if not any(one.startswith(found) for one in seen):
        problems.append(f"no {found} in {set(seen)}")
    points.add(f"{model}{' with keys' * remembers}, {bug or 'honest'}", problems)


def numbers(rng: random.Random) -> Callable[[int], str]:
    base, scale = rng.randrange(10**rng.randrange(1, 36)), rng.randrange(37)
    return lambda n: format(decimal.Decimal(f"{base + n}e-{scale}"), rng.choice("fe"))


def times(rng: random.Random) -> Callable[[int], str]:
    base, step = rng.randrange(-10**9, 10**10) * 10**12 - 1, 10**rng.randrange(20)

    def write(n: int) -> str:
        seconds, fraction = divmod(base + n * step, 10**12)
        zone = datetime.timezone(datetime.timedelta(minutes=rng.randrange(-3, 4) * 210))
        text = datetime.datetime.fromtimestamp(seconds, zone).isoformat(rng.choice("T "))
        digits = f".{fraction:012}".rstrip("0").rstrip(".")
        return json.dumps(text[:19] + digits + text[19:].replace("+00:00", "Z"))
    return write


def lsns(rng: random.Random) -> Callable[[int], str]:
    base = (rng.randrange(1, 16) << 4 * rng.randrange(16)) - 1
    return lambda n: '"%X/%X"' % divmod(base + n, 2**32)


def ordered(first: str, second: str, rng: random.Random) -> Any:
    """The second writer reads the first, so only a lower version is invalid."""
    head, row = rng.choice([
        ("", '{{"process":{},"type":"{}","f":"txn","value":{},"at":{}}}\n'),
        ("", "{{:process {} :type :{} :f :txn :value {} :at {}}}\n"),
        ("process\ttype\tf\tvalue\tat\n", "{}\t{}\ttxn\t{}\t{}\n")])
    writers = (('[["w",0,1]]', first), ('[["r",0,1],["w",0,2]]', second))
    return check(head + "".join(row.format(process, kind, *writer)
                                for process, writer in enumerate(writers)
                                for kind in ("invoke", "ok")),
                 "--model=rw-register:ser", "--version-order=at")["verdict"]


def versions(kind: Callable[[random.Random], Callable[[int], str]]) -> None:
    rng, problems = random.Random(SEED), []
    for _ in range(10 * len(SEEDS)):
        write, a, b = kind(rng), rng.randrange(3), rng.randrange(3)
        pair = write(a), write(b)
        if (got := ordered(*pair, rng)) != ("invalid" if a > b else "valid"):
            problems.append((pair, got))
    points.add(f"{kind.__name__} order versions exactly", problems)


for name in "counter total-queue unique-ids slots list-append monotonic".split():
    for flaw in ("", "forgets"):
        law(name, functools.partial(Store, name), True, flaw, "duplicate_execution")
law("set-full", functools.partial(Store, "set-full"), True, "forgets", "duplicate_execution")
for keys in (False, True):
    law("reservations", Seats, keys, "", "double_allocation")
    law("reservations", Seats, keys, "careless", "double_allocation")
    law("reservations", Seats, keys, "stale", "stale_read")
    law("fencing", Fenced, keys, "", "fencing")
law("fencing", Fenced, False, "careless", "fencing")
law("fencing:storage", Fenced, False, "", "fencing")
for spelling in (numbers, times, lsns):
    versions(spelling)
points.finish()
