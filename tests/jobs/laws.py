#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""laws.py [HISTORIES]: laws 1, 6 and 7 of tests/mutants/README.md on generated histories.

Each seed gives a service with a bug, and variants that differ from it in one respect."""
import os
import random
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace

from story import API, CHECK, DB, NODES, WORKERS, Story, plan, point

FIRST_SEED = 1_000_000 * int(os.environ.get("ORDEAL_SEED", "1"))
ITEMS, START_S, END_S = 12, 100, 300
BUGS = ("repeat", "race", "no-lock", "drop", "fail", "done", "upgrade", "tick", "token")
FAULTS = ("kill", "stop", "pause", "partition", "net-delay", "downstream-error")
PASSED, UNDECIDED, VIOLATED = VERDICTS = "passed", "undecided", "violated"
CORRECT, VISIBLE = "law 1: a correct service passes", "law 7: a bug without a fault never passes"
WORSE = "law 6: the verdict is no better with "


@dataclass(frozen=True)
class Service:
    bug: str
    victims: tuple[int, ...]
    promise: str
    lease_s: int
    every_s: float  # between two items
    queued_s: float
    faults: tuple[tuple[float, str, float, str], ...]
    starved: bool = False

    def add_job(self, story: Story, at: float, job: int, bug: str) -> None:
        run = at + 0.01 + self.queued_s
        story.submit(at, job)
        if bug in ("fail", "upgrade", "done", "drop"):
            story.read(END_S + 1, job, {"done": "done", "drop": None}.get(bug, "failed"))
            return
        story.call(run, job, lane=1)
        if bug in ("repeat", "race"):
            story.call(run + (0.01 if bug == "race" else 0.1), job, WORKERS[1], lane=1)
        if bug == "no-lock":
            story.submit(at, ITEMS + job).call(run + 0.01, ITEMS + job, WORKERS[1], lane=1)
        if self.bug == "tick":
            for copy in range(1 + (bug == "tick")):
                story.call(at + copy / 10, None, tick=job)

    def add_grant(self, story: Story, at: float, number: int) -> None:
        token = 1 + number - sum(victim <= number for victim in self.victims)
        for begin, function, result in (at, "acquire", {"token": token}), (at + 0.1, "release", {}):
            story.request(begin, function, {"lock": 1, "owner": number, "mutation": True}, result,
                          process=number)

    def story(self) -> Story:
        story = Story(promise=self.promise, lease=f"{self.lease_s}s", lane="/lane", tick="/tick")
        if self.bug == "token":
            story.having(workload="lock", model="mutex").meta.pop("downstream")
        else:
            story.job(30, 100, lane=1)  # It shows that work has resumed after an early fault.
        for item in range(ITEMS):
            at = START_S + item * self.every_s
            if self.bug == "token":
                self.add_grant(story, at, item)
            else:
                self.add_job(story, at, item + 1, self.bug * (item in self.victims))
        for fault in self.faults:
            story.fault(*fault)
        if self.bug == "upgrade":
            story.fault(START_S + ITEMS * self.every_s, "release-upgrade", 0.5, DB)
        if self.starved:
            story.note(END_S + 39, "host", span_ms=1000 * END_S, starved="load")
        return story.wait(END_S)


def judge(service: Service) -> str:
    with tempfile.NamedTemporaryFile("w", suffix=".jsonl") as history:
        history.write(service.story().text())
        history.flush()
        status = subprocess.call([CHECK, history.name, "--jobs", "1"], stdout=subprocess.DEVNULL)
    return {0: PASSED, 1: VIOLATED, 2: UNDECIDED}[status]


def check_seed(seed: int) -> Iterator[tuple[str, Service, bool]]:
    """Yields a law, a history, and whether it keeps that law. The first item is always correct,
    since a service that never works may be described wrongly."""
    rng, bug = random.Random(seed), BUGS[seed % len(BUGS)]

    def fault(from_s: float, to_s: float) -> tuple[float, str, float, str]:
        return rng.uniform(from_s, to_s), rng.choice(FAULTS), rng.uniform(0.2, 5), rng.choice(NODES)

    order, count = rng.sample(range(1, ITEMS), ITEMS - 1), rng.choice((1, 1, 2, 5))
    promises = ("at_least_once", "exactly_once", "at_most_once")[:2 if bug == "upgrade" else 3]
    base = Service(bug, tuple(order[:count]), rng.choice(promises), rng.choice((2, 5, 30)),
                   rng.choice((0.3, 1, 4)), rng.choice((0, 0, 1, 7)),
                   tuple(fault(START_S - 20, START_S + 60)
                         for _ in range(rng.choice((0, 0, 1, 3)))))
    verdict, correct = judge(base), replace(base, victims=())
    yield CORRECT, correct, judge(correct) == PASSED
    yield VISIBLE, base, verdict != PASSED or bool(base.faults)
    worse = {"a bug that acts more often": replace(
                 base, victims=tuple(order[:rng.randint(count + 1, ITEMS - 1)])),
             "a fault long before": replace(base, faults=(fault(5, 20), *base.faults)),
             "a fault long after": replace(base, faults=(*base.faults, fault(220, 280))),
             "a downstream fault that hits no call": replace(
                 base, faults=(*base.faults, (START_S, "downstream-slow", 60, API))),
             "a starved host and prompt answers": replace(base, starved=True)}
    if not base.faults:  # Otherwise the job may wait into a fault.
        worse["a longer wait in the queue"] = replace(base, queued_s=base.queued_s + 40)
    for change, variant in worse.items():
        yield WORSE + change, variant, VERDICTS.index(judge(variant)) >= VERDICTS.index(verdict)


def main(histories: str = "700") -> None:
    broken: dict[str, list[Service]] = defaultdict(list)
    seed, count = FIRST_SEED, 0
    while count < int(histories):
        for law, service, kept in check_seed(seed):
            broken[law] += [service] * (not kept)
            count += 1
        seed += 1
    for law, services in sorted(broken.items()):
        point(law, len(services), 0)
        for service in {one.bug: one for one in services}.values():
            print("#", service)
    plan()
    print(f"# {sum(map(len, broken.values()))} of {count} histories broke a law")


main(*sys.argv[1:])
