#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Simulates job queues with seeded habits under seeded faults. A correct one needs no key, in any
prefix of its history. One whose bug has acted has the finding of that bug."""
import heapq
import itertools
import os
import random
from collections.abc import Generator, Iterator
from dataclasses import dataclass

from story import DB, UNSET, WORKERS, Story, entry, outcome_of, plan, point

SEED = int(os.environ.get("ORDEAL_SEED", "1"))
ROUNDS = 150 if os.environ.get("ORDEAL_NIGHTLY") else 3
CALM_S, WINDOW_S, CALL_S = 6, 60, 0.05
PROMISES = ("at_least_once", "at_most_once", "exactly_once")
FAULTS = ("kill", "pause", "partition", "downstream-error", "downstream-slow",
          "downstream-drop-response")
# The promise that each bug breaks, and its signature.
BUGS = {"claim-race": ("at_least_once", "duplicate_effect"),
        "lanes-ignored": ("at_least_once", "job_overlap: lane over its limit"),
        "key-per-attempt": ("exactly_once", "duplicate_effect"),
        "retries": ("at_most_once", "duplicate_effect"),
        "early-ack": ("at_least_once", "lost_job")}
Process = Iterator[float]  # it yields the time for which it sleeps


@dataclass
class Job:
    number: int
    lane: int
    due: float
    leased_until: float = 0


class Queue:
    def __init__(self, seed: int, promise: str, bug: str = "") -> None:
        rng = self.rng = random.Random(f"{seed} {promise} {bug}")
        self.promise, self.bug, self.acted = promise, bug, False
        self.lease = rng.choice((2, 5, 20))
        self.batch = rng.choice((1, 1, 4))  # a batch fails as a whole
        self.steps = rng.choice((1, 1, 2))
        self.timeout = rng.choice((1, 60))
        self.lazy_ack = rng.choice((0, 0, 0.4))
        self.serial = bug == "lanes-ignored" or (promise != "at_most_once" and rng.random() < 0.4)
        self.story = Story(promise=promise, lease=f"{self.lease * rng.choice((1, 2))}s",
                           steps=self.steps, **({"lane": "/lane"} if self.serial else {}),
                           **({} if bug else UNSET))
        self.overlapped = False  # two effects of one step, before any fault
        self.now = 0.0
        self.jobs: dict[int, Job] = {}
        self.owed: set[tuple[int, int]] = set()
        self.effects: dict[tuple[int, int], float] = {}  # with the end of their calls
        self.busy_until: dict[int, float] = {}  # by lane
        self.faults = [(rng.choice(FAULTS), rng.choice([DB, *WORKERS]),
                        start := rng.uniform(CALM_S, WINDOW_S - 8), start + rng.uniform(0.2, 8))
                       for _ in range(rng.randint(2, 7))]
        for name, node, start, end in self.faults:
            self.story.fault(start, name, end - start, node)

    def until(self, name: str, node: str = "", since: float | None = None) -> float:
        """Returns the end of such a fault that is active, or was since that time; or else 0."""
        return max((end for kind, target, start, end in self.faults
                    if kind == name and node in ("", target) and start <= self.now
                    and (self.now if since is None else since) < end), default=0)

    def reaches_database(self, node: str) -> bool:
        return not any(start <= self.now < end and target in (DB, node) and "-" not in name
                       for name, target, start, end in self.faults)

    def client(self) -> Process:
        for number in itertools.takewhile(lambda _: self.now < WINDOW_S, itertools.count(1)):
            outcome = "ok" if self.reaches_database(DB) else self.rng.choice(("fail", "unknown"))
            self.story.submit(self.now, number, outcome)
            if outcome == "ok" or (outcome == "unknown" and self.rng.random() < 0.5):
                self.jobs[number] = Job(number, self.rng.randrange(4), self.now + 0.001)
            self.owed |= {(number, step) for step in range(self.steps) if outcome == "ok"}
            yield self.rng.choice((0.001, 0.001, 0.7))

    def claim(self) -> list[Job]:
        held = {job.lane for job in self.jobs.values() if job.leased_until > self.now
                and self.serial and self.bug != "lanes-ignored"}
        batch = [job for job in self.jobs.values()
                 if max(job.due, job.leased_until) <= self.now and job.lane not in held
                 ][:self.batch]
        for job in batch:
            if self.bug != "claim-race":
                job.leased_until = self.now + self.lease
            if self.bug == "early-ack" or (self.promise == "at_most_once" and not self.bug):
                del self.jobs[job.number]
        return batch

    def call(self, node: str, job: Job, step: int) -> Generator[float, None, bool]:
        hit = {name for name in FAULTS[3:] if self.until(name) and self.rng.random() < 0.5}
        took = self.rng.uniform(0.1, 1.5 * self.lease) if "downstream-slow" in hit else CALL_S
        end = ("hung_up" if took > self.timeout else
               "dropped" if "downstream-drop-response" in hit else "answered")
        took, first = min(took, self.timeout), self.effects.get((job.number, step))
        result = ("refused" if "downstream-error" in hit else
                  "effect" if not first or self.promise != "exactly_once" or self.bug else
                  "replayed" if first < self.now else "in_progress")
        if result == "effect":
            self.effects[job.number, step] = self.now + took
            wrong = (self.busy_until.get(job.lane, 0) > self.now if self.bug == "lanes-ignored"
                     else bool(first))
            self.acted |= wrong and (self.promise != "at_least_once" or self.now < CALM_S)
            self.overlapped |= self.now < min(first or 0, CALM_S)
        self.busy_until[job.lane] = self.now + took
        self.story.call(self.now, job.number, node, took, end, "downstream-slow" in hit,
                        step=step, lane=job.lane, result=result)
        yield took + 0.001
        return end == "answered" and result in ("effect", "replayed")

    def survive(self, node: str, since: float) -> Generator[float, None, bool]:
        while end := self.until("pause", node):
            yield end - self.now + 0.001
        return not self.until("kill", node, since)

    def work(self, node: str, batch: list[Job]) -> Process:
        since, succeeded = self.now, True
        for job, step in itertools.product(batch, range(self.steps)):
            yield self.rng.uniform(0, 0.02)
            if not (yield from self.survive(node, since)):
                return
            succeeded &= yield from self.call(node, job, step)
        yield self.lazy_ack
        if not (yield from self.survive(node, since)) or not self.reaches_database(node):
            return
        for job in batch:
            if job.leased_until == since + self.lease or self.bug == "claim-race":
                job.due, job.leased_until = self.now + 1, 0
                if succeeded:
                    self.jobs.pop(job.number, None)

    def worker(self, node: str) -> Process:
        while self.now < WINDOW_S + 1 or self.jobs:
            if self.reaches_database(node) and (batch := self.claim()):
                yield from self.work(node, batch)
            else:
                yield self.rng.uniform(0.01, 0.3)

    def run(self) -> Story:
        processes = [self.client(), *(self.worker(node) for node in WORKERS * 2)]
        agenda = [(0.0, number) for number in range(len(processes))]
        while agenda:
            self.now, number = heapq.heappop(agenda)
            if (sleep := next(processes[number], None)) is not None:
                heapq.heappush(agenda, (self.now + sleep, number))
        if self.bug == "early-ack":
            self.acted = bool(self.owed - self.effects.keys())
        return self.story.wait(self.now, 60)


def check_correct(promise: str) -> None:
    alarms, legal = {}, 0
    for seed in range(1000 * SEED, 1000 * SEED + 2 * ROUNDS):
        queue = Queue(seed, promise)
        whole = queue.run().analyze()
        legal += sum(entry(whole, name)["legal"] for name in ("duplicate_effect", "lost_job"))
        for analysis in whole, queue.story.analyze(queue.rng.uniform(CALM_S, WINDOW_S)):
            if analysis["verdict"] != "valid":
                alarms[seed] = [one["text"] for one in analysis["findings"]]
    point(f"{2 * ROUNDS} correct queues pass under {promise}", alarms, {})
    point(f"with {legal} legal repeats and losses", legal > 0, promise != "exactly_once")


def is_found(queue: Queue) -> bool:
    """A claim race whose calls never overlap can look like retries of a rejected response."""
    analysis = queue.story.analyze()
    return BUGS[queue.bug][1] in outcome_of(analysis) or (
        queue.bug == "claim-race" and not queue.overlapped
        and entry(analysis, "duplicate_effect")["verdict"] == "unknown")


def check_bug(bug: str) -> None:
    queues = ((seed, Queue(seed, BUGS[bug][0], bug)) for seed in itertools.count(1000 * SEED))
    broken = ((seed, queue) for seed, queue in queues if queue.run() and queue.acted)
    point(f"{bug} is found in {ROUNDS} queues", [
        seed for seed, queue in itertools.islice(broken, ROUNDS) if not is_found(queue)], [])


for name in PROMISES:
    check_correct(name)
for name in BUGS:
    check_bug(name)
point("a claim race with late acknowledgements is no rejected response", entry(
    Queue(1005, "at_least_once", "claim-race").run().analyze(), "duplicate_effect")["verdict"],
    "invalid")
plan()
