#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Holds Ordeal to its laws on generated services (README.md). Run it again to resume.

Exits with 1 if a law was broken, or if a draw has no result.
"""
import argparse
import hashlib
import json
import resource
import shutil
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path

import draws
import laws
from cases import MODES
from description import Description
from draws import FEATURES, Draw
from launch import launch, stop_on_signals, stopping, store_json
from laws import Failure
from observation import observe

# From 15 s on, a default run ends with kills between commit and reply.
RUN_OPTIONS = ("--time", "18s", "--nemesis-interval", "3s", "--rate", "30")


@dataclass
class Result:
    status: str
    caught: bool
    starved: bool
    seconds: float  # without the twin
    failures: list[Failure]


Results = dict[Draw, Result]


def write_steps(service: Description, directory: Path, steps: list[object]) -> Path:
    """Writes a scenario like that of 'ordeal save' beside the draw's directory."""
    path = directory.resolve().with_suffix(".yaml")
    path.parent.mkdir(parents=True, exist_ok=True)
    store_json(path, {"id": "steps", "system": str(directory.resolve() / "system"),
                      "nodes": sum(map(len, service.nodes().values())), "window": "12s",
                      "workload": {"name": service.workload, "clients": 8},
                      "steps": steps})
    return path


@dataclass
class Runner:
    ordeal: Path
    output: Path
    jobs: int
    fail_fast: bool = False
    keep: bool = False
    only_stored: bool = False
    run_options: tuple[str, ...] = RUN_OPTIONS

    def directory(self, draw: Draw) -> Path:
        digest = hashlib.sha256(str(draw).encode()).hexdigest()[:6]
        return self.output / f"{draw.mode}-{draw.seed}-{digest}"

    def services(self, draw: Draw) -> dict[Description, Path]:
        twin = {Description(draw, True): self.directory(draw) / "twin"} if "twin" in draw else {}
        return {Description(draw): self.directory(draw)} | twin

    def run(self, service: Description, directory: Path) -> float:
        """Returns the seconds that Ordeal took."""
        draw, began = service.draw, time.monotonic()
        command = [str(self.ordeal.resolve()), *MODES[draw.mode], "--seed", str(draw.seed)]
        if steps := draw.list_all("steps"):
            command[2] = str(write_steps(service, directory, steps))
        elif draw.mode == "run":
            command += ["--workload", service.workload, *self.run_options]
            command += draw.list_all("options")
        wrapper = draw.list_all("wrapper")  # it does not pass a signal on
        if not stopping.is_set():
            launch([*wrapper, *command, *draw.list_all("gate_options")], service.system(),
                   directory, self.fail_fast and not wrapper)
        return time.monotonic() - began

    def check(self, draw: Draw, seconds: float) -> Result:
        seen = [observe(*pair) for pair in self.services(draw).items()]
        starved = any(map(laws.was_starved, seen))
        return Result(seen[0].status, seen[0].caught, starved, seconds,
                      [] if starved else laws.check(*seen))

    def stored(self, draw: Draw) -> Result | None:
        """A directory that was kept is checked again, since the laws may have changed."""
        path = self.directory(draw).with_suffix(".json")
        if not path.exists():
            return None
        saved = json.loads(path.read_text())
        if self.directory(draw).exists():
            return self.check(draw, saved["seconds"])
        return Result(**saved | {"failures": [Failure(*one) for one in saved["failures"]]})

    def measure(self, draw: Draw) -> Result | None:
        result, path = self.stored(draw), self.directory(draw).with_suffix(".json")
        if self.only_stored or stopping.is_set() or (result and not result.starved):
            return result
        path.unlink(missing_ok=True)
        seconds = [self.run(*pair) for pair in self.services(draw).items()]
        if stopping.is_set():
            return None
        result = self.check(draw, seconds[0])
        store_json(path, asdict(result))
        print(f"{draw}: {result.status} in {result.seconds:.0f} s",
              *["a starved host"] * result.starved,
              *(f"law {one.law}: {one.kind}" for one in result.failures),
              sep="; ", file=sys.stderr, flush=True)
        if not (self.keep or result.failures or (laws.is_catchable(draw) and not result.caught)):
            shutil.rmtree(self.directory(draw))
        return result

    def measure_all(self, wanted: list[Draw]) -> Results:
        with ThreadPoolExecutor(self.jobs) as pool:
            return {draw: result for draw, result in zip(wanted, pool.map(self.measure, wanted))
                    if result and not result.starved}


def shrink(draw: Draw, failing: Callable[[list[Draw]], list[Draw]], width: int) -> Draw:
    """Takes the first simplification that still fails, until none does. 'failing' filters up to
    'width' draws at a time."""
    steps = list(draws.simplifications(draw))
    for start in range(0, len(steps), width):
        if found := failing(steps[start:start + width]):
            return shrink(found[0], failing, width)
    return draw


def by_kind(results: Results) -> dict[tuple[int, str], dict[Draw, str]]:
    kinds: dict[tuple[int, str], dict[Draw, str]] = defaultdict(dict)
    for draw, result in results.items():
        for law, kind, detail in result.failures:
            kinds[law, kind][draw] = detail
    return dict(sorted(kinds.items()))


def print_failures(runner: Runner, results: Results, shrinks: bool) -> None:
    for (law, kind), found in by_kind(results).items():
        print(f"law {law} ({laws.NAMES[law]}): {kind}: {len(found)}")
        for draw, detail in found.items():
            print(f"  {draw}\n    {runner.directory(draw)}: {detail[:240]}")
        if shrinks:
            first = min(found, key=lambda draw: (draw.mode == "gate", len(draw.words)))
            print("  shrinks to", shrink(
                first, lambda steps: list(by_kind(runner.measure_all(steps)).get((law, kind), [])),
                runner.jobs), flush=True)


def print_totals(results: Results, others: Results) -> None:
    for mode in draws.MODES:
        own = {draw: one for draw, one in results.items() if draw.mode == mode}
        bugs = [draw for draw in own if laws.is_catchable(draw)]
        missed = [draw for draw in bugs if not own[draw].caught]
        if own:
            print(f"{mode}: {sum(bool(one.failures) for one in own.values())} of {len(own)} broke "
                  f"a law; caught {len(bugs) - len(missed)} of {len(bugs)} bugs that always act")
        for draw in missed if mode == "gate" else []:
            print("  missed:", draw)
        # A command that could not start the service says nothing about speed.
        if both := [draw for draw in own if draw in others
                    and {own[draw].status, others[draw].status}.isdisjoint(("infra", "no result"))]:
            ours, theirs = (sum(side[draw].seconds for draw in both) for side in (own, others))
            print(f"  {len(both)} took {ours:.0f} s, and {theirs:.0f} s with the other build: "
                  f"ratio {ours / theirs:.2f}")


def seeds(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("ordeal", type=Path)
    add("draws", nargs="*", type=draws.parse, metavar="DRAW", help="as a report prints it")
    add("--runs", type=seeds, default=[], metavar="FIRST-LAST", help="the seeds for 'run'")
    add("--gates", type=seeds, default=[], metavar="FIRST-LAST", help="the seeds for 'gate ci'")
    add("--pairs", action="store_true", help="each workload with each feature of law 8")
    add("--without", action="append", default=[], choices=FEATURES, metavar="FEATURE")
    add("--jobs", type=int, default=6, help="services at the same time (6)")
    add("--output", type=Path, default=Path("generated"), metavar="DIR", help="one for each build")
    add("--against", type=Path, metavar="ORDEAL", help="also time the gates with this build")
    add("--shrink", action="store_true", help="shrink one draw for each kind of failure")
    add("--fail-fast", action="store_true", help="interrupt a gate at its first violation")
    add("--keep", action="store_true", help="keep the directories of all draws")
    add("--report", action="store_true", help="only print the stored results")
    args = parser.parse_intermixed_args()
    drawn = [*(draws.from_seed("gate", one) for one in args.gates), *args.draws,
             *(draws.from_seed("run", one) for one in args.runs),
             *(draws.pairs() if args.pairs else [])]
    wanted = list(dict.fromkeys(one.keeping({*one.features} - {*args.without}) for one in drawn))
    if not wanted:
        parser.error("give --runs, --gates, --pairs or a draw")
    stop_on_signals()
    options = args.jobs, args.fail_fast, args.keep, args.report
    runner = Runner(args.ordeal, args.output, *options)
    results = runner.measure_all(wanted)
    others = Runner(args.against, args.output / "against", *options).measure_all(
        [one for one in wanted if one.mode == "gate"]) if args.against else {}
    print_failures(runner, results, args.shrink)
    print_totals(results, others)
    cpu_s = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    print(f"{len(results)} of {len(wanted)} draws have a result; {cpu_s:.0f} s of CPU time")
    return int(len(results) < len(wanted) or bool(by_kind(results)))


if __name__ == "__main__":
    sys.exit(main())
