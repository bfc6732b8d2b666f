#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""laws.py [HISTORIES]: laws 1, 6 to 8 and 10 of tests/services/README.md on generated histories.

Each seed gives a service with a bug, and variants that differ from it in one respect."""
import itertools
import os
import random
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace

from story import API, CHECK, DB, NODES, UNSET, WORKERS, Story, entry, plan, point

FIRST_SEED = 1_000_000 * int(os.environ.get("ORDEAL_SEED", "1"))
# In these, more lost jobs also make the silence after a fault longer.
RARE_SEEDS = (1003554, 1005361, 1005777, 2000576, 2000755, 2003670, 2005228)
ITEMS, START_S, END_S = 12, 100, 300
# Each bug, with a property that its correct twin must reach.
BUGS = {"repeat": "duplicate_effect", "race": "job_overlap", "no-lock": "job_overlap",
        "drop": "lost_job", "fail": "lost_job", "done": "lost_job", "upgrade": "upgrade",
        "tick": "schedule", "token": "fencing_tokens", "lost-lease": "lost_lease",
        "two-holders": "mutual_exclusion", "oversold": "double_allocation", "leak": "pool_leak"}
MODELS = {"token": ("lock", "mutex"), "lost-lease": ("lease", "lease"),
          "two-holders": ("lease", "lease"), "oversold": ("reservations", "reservations"),
          "leak": ("reservations", "reservations")}
FAULTS = ("kill", "stop", "pause", "partition", "net-delay", "downstream-error")
PASSED, UNDECIDED, VIOLATED = VERDICTS = "passed", "undecided", "violated"
CORRECT, VISIBLE = "law 1: a correct service passes", "law 7: a bug without a fault never passes"
HELD = "law 8: a correct service without a fault reaches 'held'"
KEYS = "law 10: without its keys, a history keeps its verdict or is undecided"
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
    stock: int
    expires: bool  # reservations have a TTL
    starved: bool = False
    backlog_s: float = 0  # each job waits so much longer than the one before
    declared: bool = False  # it has no habits, and says so

    def add_job(self, story: Story, at: float, job: int, bug: str) -> None:
        run = at + 0.01 + self.queued_s + job * self.backlog_s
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
            story.mutate(begin, function, result, lock=1, owner=number)

    def add_lease(self, story: Story, at: float, number: int, bug: str) -> None:
        holder = {"lock": number, "owner": 2 * number}
        story.mutate(at, "acquire", {}, ttl_ms=1000 * self.lease_s, **holder)
        story.mutate(at + 0.05, "renew", None if bug == "lost-lease" else {}, **holder)
        story.mutate(at + 0.1, "acquire", {} if bug == "two-holders" else None,
                     ttl_ms=1000 * self.lease_s, lock=number, owner=2 * number + 1)
        if bug != "lost-lease":
            story.mutate(at + 0.15, "release", {}, **holder)

    def reserve(self, story: Story, at: float, resource: int, holder: int, granted: bool) -> None:
        story.mutate(at, "reserve", {"code": "ok" if granted else "refused"}, resource=resource,
                     holder=holder, stock=self.stock, ttl_ms=1000 * self.lease_s * self.expires)

    def add_sales(self, story: Story, at: float, resource: int, bug: str) -> None:
        """One customer more than there are units asks for one."""
        for holder in range(self.stock + 1):
            granted = holder < self.stock or bug == "oversold"
            self.reserve(story, at + holder / 100, resource, holder, granted)
            if granted:
                story.mutate(at + 0.1 + holder / 100, "release", {}, resource=resource,
                             holder=holder)

    def add_audit(self, story: Story) -> None:
        """It ends at the first resource that lacks a unit."""
        story.note(END_S, "ready", serves=True)
        stalls = self.bug == "leak" and bool(self.victims)
        last = min(self.victims) if stalls else ITEMS - 1
        for resource in range(last + 1):
            for unit in range(self.stock):
                self.reserve(story, END_S + 1 + resource + unit / 100, resource, 100 + unit,
                             not (stalls and (resource, unit) == (last, self.stock - 1)))
        story.note(END_S + 40, "audit", stalled=stalls, waited_ns=39 * 10**9)

    def story(self) -> Story:
        story = Story(promise=self.promise, lease=f"{self.lease_s}s", lane="/lane", tick="/tick",
                      **{} if self.declared else UNSET)
        workload, model = MODELS.get(self.bug, ("jobs", "jobs"))
        story.having(workload=workload, model=model,
                     tokens="fencing" if self.declared else "undeclared")
        if workload == "jobs":  # It shows that work has resumed after an early fault.
            story.submit(30, 100).call(30.01 + self.queued_s, 100, lane=1)
        else:
            story.meta.pop("downstream")
        for item in range(ITEMS):
            at, bug = START_S + item * self.every_s, self.bug * (item in self.victims)
            if workload == "lock":
                self.add_grant(story, at, item)
            elif workload == "lease":
                self.add_lease(story, at, item, bug)
            elif workload == "reservations":
                self.add_sales(story, at, item, bug)
            else:
                self.add_job(story, at, item + 1, bug)
        if workload == "reservations":
            self.add_audit(story)
        for fault in self.faults:
            story.fault(*fault)
        if self.bug == "upgrade":
            story.fault(START_S + ITEMS * self.every_s, "release-upgrade", 0.5, DB)
            story.job(200, 101).note(290, "upgrade", complete=True)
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
    rng, bug = random.Random(seed), list(BUGS)[seed % len(BUGS)]

    def fault(from_s: float, to_s: float) -> tuple[float, str, float, str]:
        return rng.uniform(from_s, to_s), rng.choice(FAULTS), rng.uniform(0.2, 5), rng.choice(NODES)

    order, count = rng.sample(range(1, ITEMS), ITEMS - 1), rng.choice((1, 1, 2, 5))
    promises = ("at_least_once", "exactly_once", "at_most_once")[:2 if bug == "upgrade" else 3]
    base = Service(bug, tuple(order[:count]), rng.choice(promises), rng.choice((2, 5, 30)),
                   rng.choice((0.3, 1, 4)), rng.choice((0, 0, 1, 7)),
                   tuple(fault(START_S - 20, START_S + 60)
                         for _ in range(rng.choice((0, 0, 1, 3)))),
                   rng.choice((1, 3)), rng.random() < 0.5, declared=rng.random() < 0.5)
    verdict, correct = judge(base), replace(base, victims=())
    yield CORRECT, correct, judge(correct) == PASSED
    yield VISIBLE, base, verdict != PASSED or bool(base.faults)
    if base.declared:
        unset = replace(base, declared=False)
        yield KEYS, unset, judge(unset) in (verdict, verdict == VIOLATED and UNDECIDED)
    worse = {"a bug that acts more often": replace(
                 base, victims=tuple(order[:rng.randint(count + 1, ITEMS - 1)])),
             "a fault long before": replace(base, faults=(fault(5, 20), *base.faults)),
             "a fault long after": replace(base, faults=(*base.faults, fault(220, 280))),
             "a downstream fault that hits no call": replace(
                 base, faults=(*base.faults, (START_S, "downstream-slow", 60, API))),
             "a starved host and prompt answers": replace(base, starved=True)}
    if not base.faults:  # Otherwise the job may wait into a fault.
        worse["a longer wait in the queue"] = replace(base, queued_s=base.queued_s + 40)
        yield HELD, correct, entry(correct.story().analyze(), BUGS[bug]).get("state") == "held"
        # Without a declaration, a backlog may leave it open whether workers prefetch.
        behind = replace(base, backlog_s=3)
        yield VISIBLE, behind, judge(behind) != PASSED
        if base.declared:
            worse["a backlog"] = behind
    for change, variant in worse.items():
        least = VERDICTS.index(verdict)
        # Jobs that wait may be in a buffer, and workers that drop all jobs may be away.
        habit = variant.queued_s != base.queued_s or variant.victims != base.victims and base.faults
        if habit and not base.declared:
            least = min(least, VERDICTS.index(UNDECIDED))
        yield WORSE + change, variant, VERDICTS.index(judge(variant)) >= least


def main(histories: str = "700") -> None:
    broken: dict[str, list[Service]] = defaultdict(list)
    seeds, count = itertools.chain(RARE_SEEDS, itertools.count(FIRST_SEED)), 0
    while count < int(histories):
        for law, service, kept in check_seed(next(seeds)):
            broken[law] += [service] * (not kept)
            count += 1
    for law, services in sorted(broken.items()):
        point(law, len(services), 0)
        for service in {one.bug: one for one in services}.values():
            print("#", service)
    plan()
    print(f"# {sum(map(len, broken.values()))} of {count} histories broke a law")


main(*sys.argv[1:])
