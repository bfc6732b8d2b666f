#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""obstacles.py [SEEDS]: Ordeal's own limit or answer is never the system's violation, and hides
none. Each seed gives a correct system that one obstacle harms, and variants of its history."""
import copy
import os
import random
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent / "../jobs"))
from story import WORKERS, Story, entry, outcome_of, plan, point  # noqa: E402

FIRST_SEED = 1_000_000 * int(os.environ.get("ORDEAL_SEED", "1"))
JOBS, START_S, END_S = 10, 100, 300
# The obstacles, each with what it can do to a correct system.
HARMS = [("guessed", "loss"), ("guessed", "repeat"), ("guessed", "crash"), ("too_large", "loss"),
         ("too_large", "crash"), ("too_large", "outage"), ("no_connection", "loss"),
         ("over_limit", "outage"), ("unsupported", "outage"), ("unsupported", "crash"),
         ("dial_failed", "outage"), ("rejected", "repeat")]
NO_VIOLATION = "an obstacle's harm is infra"
EVIDENCE = "the same harm is a violation "
NO_COVER = "no obstacle hides "


@dataclass(frozen=True)
class Run:
    obstacle: str
    harm: str
    victims: tuple[int, ...]
    promise: str
    every_s: float
    retry_s: float
    prefix: str  # of the jobs' names in calls
    named: bool  # an obstacle names its job
    recorded: bool = True
    shift_s: float = 0  # of the obstacles
    other_job: bool = False  # they name a job that is fine
    bug: str = ""

    def add_obstacle(self, story: Story, at: float, job: int) -> None:
        at += self.shift_s
        about = {"about": f"{self.prefix}{1 if self.other_job else job}"}
        if not self.recorded or self.obstacle == "rejected":
            return
        if self.obstacle == "over_limit":
            story.add(at, "invoke", "state", {"job": job, "mutation": False}, process=9, node="n2")
            story.add(at + 0.001, "unknown", "state", {}, process=9, node="n2",
                      error="over_limit: a response is too large")
        elif self.obstacle in ("unsupported", "dial_failed"):
            story.note(at, self.obstacle, call="setxattr", text="no socket")
        else:
            story.note(at, "obstacle", kind=self.obstacle, step="GET /payouts",
                       **about if self.named or self.other_job else {})

    def add_job(self, story: Story, at: float, job: int) -> None:
        name, harmed = f"{self.prefix}{job}", job in self.victims
        story.submit(at, job)
        if harmed and self.harm in ("loss", "repeat"):
            self.add_obstacle(story, at + 0.1, job)
        if not (harmed and self.harm == "loss"):
            story.call(at + 0.01, name)
        if harmed and self.harm == "repeat":
            for attempt in range(1, 4 if self.obstacle == "rejected" else 2):
                story.call(at + attempt * self.retry_s, name)
        if self.bug == "two workers in one job" and job == JOBS:
            story.call(at + 0.02, name, WORKERS[1])

    def story(self) -> Story:
        story = Story(promise=self.promise).note(1, "services")
        for job in range(1, JOBS + 1):
            self.add_job(story, START_S + job * self.every_s, job)
        if self.harm == "crash":
            self.add_obstacle(story, END_S - 50, 2)
            story.note(END_S - 49.9, "exit", service="worker", pid=7, status=1)
        if self.harm == "outage":
            self.add_obstacle(story, END_S - 20, 2)
            story.note(END_S - 30, "ready", waited_ns=0, serves=True)
            story.note(END_S, "progress", waited_ns=30 * 10**9, stalled=True)
        if self.bug == "the effect of a refused job":
            story.submit(50, 99, "fail").call(51, f"{self.prefix}99")
        return story.wait(END_S)

    def verdict(self) -> str:
        analysis = self.story().analyze()
        infra = analysis["verdict"] == "unknown" and any(
            one.get("infra") for one in analysis["checkers"])
        return "infra" if infra else str(analysis["verdict"])


def check_seed(seed: int) -> Iterator[tuple[str, Run, str]]:
    """Yields a law, a history, and its verdict under that law."""
    rng, (obstacle, harm) = random.Random(seed), HARMS[seed % len(HARMS)]
    victims = range(1, JOBS + 1) if obstacle == "rejected" else rng.sample(
        range(2, JOBS), rng.choice((1, 2, 4)))
    run = Run(obstacle, harm, tuple(victims), rng.choice(("at_least_once", "exactly_once")),
              rng.choice((0.3, 1, 4)), rng.choice((0.2, 1, 5)), rng.choice(("", "order-")),
              rng.random() < 0.5)
    yield NO_VIOLATION, run, "infra"
    if obstacle == "rejected":
        yield EVIDENCE + "if some job is fine", replace(run, victims=run.victims[1:]), "invalid"
    else:
        yield EVIDENCE + "without the obstacle", replace(run, recorded=False), "invalid"
    if obstacle not in ("rejected", "dial_failed"):
        yield EVIDENCE + "if it is much earlier", replace(run, shift_s=-90 - 150 * (
            harm in ("crash", "outage"))), "invalid"
    if obstacle != "rejected" and harm in ("loss", "repeat"):
        yield EVIDENCE + "if it is of another job", replace(run, other_job=True), "invalid"
    bug = rng.choice(("two workers in one job", "the effect of a refused job"))
    yield NO_COVER + bug, replace(run, bug=bug), "invalid"


def check_rules() -> None:
    def retried(**second: object) -> Story:
        return Story().job(1, 7, end="dropped").call(2, 7, changed="/amount", **second).wait()

    def charged(*sources: str) -> Story:
        """The first call comes before the result that names its job."""
        story = Story(**{"from": sources}).call(1.002, "order-1")
        return story.submit(1, 1, value=1).submit(2, 2, value=2).call(3, "order-2").wait()

    point("a retry with other parameters", outcome_of(retried(result="key_changed").analyze()),
          "changed_retry")
    overlooked = retried(result="replayed").analyze()
    point("a change that the service overlooked", outcome_of(overlooked), "valid")
    point("has a note", "/amount" in entry(overlooked, "changed_retry").get("note", ""), True)
    point("a result's number with a prefix", outcome_of(charged("submit.value").analyze()), "valid")
    stuck = Story(promise="exactly_once").submit(1, 1).submit(1, 2).submit(1.5, 3)
    for job, worker in zip((1, 2), WORKERS):
        stuck.call(1.1, job, worker)
        stuck.call(1.6, job, worker, result="replayed").call(2.1, job, worker, result="replayed")
    point("workers that reject a response take no other job",
          entry(stuck.wait().analyze(), "lost_job").get("infra"), True)
    twice = Story().job(1, 1).call(2, 1).job(1, 2).call(2, 2)
    point("each job runs just twice", outcome_of(twice.analyze()), "duplicate_effect")
    point("or more often", outcome_of(twice.call(3, 1).call(3, 2).analyze()), "unknown")
    point("and is done after a kill", outcome_of(
        copy.deepcopy(twice).fault(4, "kill").read(6, 1, "done").analyze()), "unknown")
    point("but is done", outcome_of(twice.read(4, 1, "done").analyze()), "duplicate_effect")


def main(seeds: str = "24") -> None:
    broken: dict[str, list[Run]] = defaultdict(list)
    count = 0
    check_rules()
    for seed in range(FIRST_SEED, FIRST_SEED + int(seeds)):
        for law, run, verdict in check_seed(seed):
            broken[law] += [run] * (run.verdict() != verdict)
            count += 1
    for law, runs in sorted(broken.items()):
        point(law, len(runs), 0)
        for run in {(one.obstacle, one.harm): one for one in runs}.values():
            print("#", run, run.verdict())
    plan()
    print(f"# {sum(map(len, broken.values()))} of {count} histories broke a law")


main(*sys.argv[1:])
