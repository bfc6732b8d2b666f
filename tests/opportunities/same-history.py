#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Histories that differ only in the name of a fault: the traits decide, and never the name."""
import json
import os
import random
import re
from pathlib import Path
from typing import Any, Callable, Iterator

from worlds import STAGES, History, Json, World

SEED = int(os.environ.get("ORDEAL_SEED", "1"))
TABLE = Path(__file__).resolve().parent / "../../base/faults/fault-traits.c"
Point = tuple[str, Any, Any]  # what is claimed, the result, the right result


def claims(h: History) -> dict[str, Json]:
    return {one["property"]: one for one in h.analyze()["properties"]}


def seats(fault: str, twice: bool = True) -> History:
    """After the heal, two holders get one seat within 2 ms. The TTL is a minute."""
    h = History("reservations")
    for seat, holder, granted in (0, 1, True), (0, 2, False), (1, 3, True), (1, 4, twice):
        if holder == 3:
            h.fault(fault)
        h.done("reserve", {"resource": seat, "holder": holder, "ttl_ms": 60000},
               {} if granted else {"code": "refused"})
    return h


def double_allocation(fault: str, twice: bool = True) -> Any:
    return seats(fault, twice).analyze()["verdict"], claims(seats(fault, twice))[
        "double_allocation"]["state"]


def lock_after_restart(fault: str) -> Any:
    h = History("mutex")
    h.fault(fault)
    h.done("acquire", {"lock": 0, "owner": 1})
    h.record("fail", fields={}, **h.invoke("acquire", {"lock": 0, "owner": 2}))
    h.done("release", {"lock": 0, "owner": 1})
    return "restarts" in claims(h)["mutual_exclusion"].get("untested_for", [])


def durability(fault: str) -> Any:
    h = History("cas-register")
    h.done("write", {"key": 0, "value": 1})
    h.fault(fault)
    h.done("read", {"key": 0}, {"value": 1})
    return claims(h)["durability"]["state"]


def examples() -> Iterator[Point]:
    cases: list[tuple[str, Callable[[str], Any], str, Any]] = [
        ("a double allocation after a fault that moves no clock", double_allocation,
         "partition kill power-cut vm-partition vm-link-down vm-unplug", ("invalid", "violated")),
        ("a clock explains the expiry", double_allocation, "clock-bump vm-pause vm-migrate",
         ("valid", "held")),
        ("an unknown fault neither explains it nor leaves it a violation", double_allocation,
         "meteor vm-meteor", ("unknown", "unknown")),
        ("an unknown fault alone is no doubt", lambda fault: double_allocation(fault, False),
         "meteor", ("valid", "held")),
        ("a restart that no lock spans tests nothing", lock_after_restart,
         "kill stop vm-kill vm-stop upgrade meteor", True),
        ("a hard power-off tests durability", durability, "power-cut vm-kill vm-stop", "held"),
        ("other faults do not", durability, "stop vm-pause meteor", "untested")]
    for text, case, faults, right in cases:
        yield text, {f: case(f) for f in faults.split()}, dict.fromkeys(faults.split(), right)
    h = seats("partition")
    h.events[:0] = [{"time": 0, "type": "fault", "f": "clock-bump",
                     "fields": {"id": 99, "stage": stage}} for stage in ("planned", "skipped")]
    yield "a skipped fault moves no clock", h.analyze()["verdict"], "invalid"


def scatter(h: History, fault: str, rng: random.Random) -> History:
    """Puts faults, an exit and a full disk at random places, and may falsify a response."""
    def insert(*events: Json) -> None:
        places = sorted(rng.choices(range(len(h.events)), k=len(events)))
        for at, event in reversed(list(zip(places, events))):
            h.events.insert(at, {"time": h.events[at]["time"], **event})

    h.meta |= {"nodes": ["n1", "n2"][:rng.randint(1, 2)], "one_daemon": False}
    reads = [e for e in h.events if e["type"] == "ok" and e["f"] == "read"]
    if reads and rng.random() < 0.5:
        reads[-1]["fields"] = reads[0]["fields"]
    for number in range(100, 100 + rng.randint(1, 3)):
        insert(*({"type": "fault", "f": fault, "fields": {
            "id": number, "stage": stage, "nodes": ["n1"], "result": "confirmed"}}
            for stage in STAGES[:rng.randint(3, 8)]))
    ended = {"service": "db", "pid": 5, **rng.choice([{"signal": 9}, {"status": 1}])}
    insert(*({"type": "note", "f": f, "node": "n1", "fields": fields} for f, fields in (
        ("services", {}), ("no_space", {"text": "no space left"}), ("exit", ended))))
    return h


def results(fault: str, names: list[str]) -> Iterator[str]:
    rng = random.Random(f"{SEED} {names}")
    histories = [seats(fault), World("mutex", SEED), World("cas-register", SEED),
                 World(rng.choice(["bank", "counter", "set-full", "list-append"]), SEED)]
    for h in histories:
        result = scatter(h, fault, rng).analyze()
        text = json.dumps([result.get(key) for key in
                           ("verdict", "findings", "suspects", "properties", "evidence")])
        yield re.sub(rf"(?<![\w-])({'|'.join(names)})(?![\w-])", "FAULT", text)


def law() -> Iterator[Point]:
    alike = {"no row": ["meteor", "vm-meteor", "clock-meteor", "net-meteor", "disk-meteor"]}
    for name, traits in re.findall(r'\{"([\w-]+)",\s+"[\w-]+",\s+([^,]+),', TABLE.read_text()):
        alike.setdefault(" ".join(sorted(re.findall(r"\w+", traits))), []).append(name)
    yield "the table has faults with equal traits", "vm-stop" in alike["POWER_CUT"], True
    for traits, names in alike.items():
        if len(names) > 1:
            first = list(results(names[0], names))
            yield (f"{len(names)} faults give equal results: {traits}",
                   [name for name in names[1:] if list(results(name, names)) != first], [])


POINTS = [*examples(), *law()]
for n, (claim, got, wanted) in enumerate(POINTS, 1):
    print(f"ok {n} - {claim}" if got == wanted else f"not ok {n} - {claim}\n# seed {SEED}: {got}")
print(f"1..{len(POINTS)}")
