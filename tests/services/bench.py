#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Measures Ordeal's mutation score (README.md). Run it again to resume.

Exits with 1 after a false alarm, or if a bug that always acts was claimed although broken.
"""
import argparse
import json
import resource
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import score
from cases import BUGS, MODES, NO_BUG, SETUPS, Case, Json, draw, system_of
from launch import (EXIT_USAGE, launch, read_lines, stop_on_signals, stopping, store_json,
                    violated_rows)


def run_ordeal(case: Case, directory: Path, args: argparse.Namespace) -> int:
    """Returns the exit status. A gate is interrupted at its first violation."""
    setup = SETUPS[case.setup]
    options = setup.get("options", {}).get(case.mode, [])
    if case.mode != "gate" and "--time" not in options:
        options = [*options, "--time", args.walk_time if case.mode == "walk" else args.time]
    command = [*setup.get("wrapper", []), str(args.ordeal.resolve()), *MODES[case.mode], *options,
               "--seed", str(int(case.rank(args.seed) * 2**32))]
    return launch(command, system_of(case), directory, "known" not in setup, setup.get("known"))


def read_result(case: Case, directory: Path, exit_status: int) -> Json:
    report: Json = {"status": "refused" if exit_status == EXIT_USAGE else "failed"}
    if case.mode == "gate":
        report |= json.loads((directory / "stdout").read_text() or "{}")
        findings = [one for trial in violated_rows(directory) for one in trial["findings"]]
    else:
        for path in directory.glob("runs/*/[0-9]*/analysis.json"):
            report |= json.loads(path.read_text())
        for path in directory.glob("runs/*/[0-9]*/manifest.json"):
            report["notes"] = json.loads(path.read_text()).get("notes", [])
        for event in read_lines(directory / "stdout"):
            report |= event
        findings = report.get("findings", [])
    return {"status": report["status"], "properties": report.get("properties", []),
            "notes": report.get("notes", []),
            "signatures": sorted({one["signature"] for one in findings}),
            "reached": any(one["event"] == "acted"
                           for one in read_lines(directory / "truth.jsonl"))}


def measure(case: Case, args: argparse.Namespace) -> Json | None:
    """Returns the stored result, or else runs the case. One without a verdict runs again."""
    directory = args.output / f"seed-{args.seed}" / case.name
    stored = directory.with_name(case.name + ".json")
    result: Json | None = json.loads(stored.read_text()) if stored.exists() else None
    if args.report or stopping.is_set() or (
            result and score.outcome(case, result) != score.NO_VERDICT):
        return result
    exit_status = run_ordeal(case, directory, args)
    if stopping.is_set():
        return None
    result = read_result(case, directory, exit_status)
    store_json(stored, result)
    print(score.describe(case, result), file=sys.stderr, flush=True)
    outcome = score.outcome(case, result)
    if outcome in score.RIGHT and (outcome, case.setup) != (score.UNTESTED, "sound"):
        shutil.rmtree(directory)
    return result


def shard(text: str) -> slice:
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError(text)
    return slice(number - 1, None, count)


def select_cases(args: argparse.Namespace, parser: argparse.ArgumentParser) -> list[Case]:
    def select(words: list[str] | None, labels: dict[str, set[str]]) -> list[str]:
        if unknown := set(words or []).difference(*labels.values()):
            parser.error(f"unknown name '{min(unknown)}'; see bugs.yaml and setups.yaml")
        return [name for name in labels if not words or labels[name].intersection(words)]

    bugs = select(args.bugs, {NO_BUG: {NO_BUG}} | {
        name: {name, bug["area"], bug["set"], "always" if bug["always"] else "chance"}
        for name, bug in BUGS.items()})
    setups = select(args.setups, {name: {name, one["kind"]} for name, one in SETUPS.items()})
    cases = [case for mode in args.modes
             for case in draw(mode, bugs, setups, args.sample, args.seed)]
    return list(cases[args.shard])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("ordeal", type=Path)
    add("--modes", nargs="+", choices=MODES, default=list(MODES))
    add("--bugs", nargs="+", metavar="NAME",
        help="bugs, areas, 'development', 'held-out', 'always', 'chance' or 'none'")
    add("--setups", nargs="+", metavar="NAME", help="set-ups, 'sound', 'bad' or 'odd'")
    add("--sample", type=int, default=30, help="pairs of a bug and a set-up in each mode (30)")
    add("--seed", type=int, default=1)
    add("--shard", type=shard, default="1/1", metavar="I/N")
    add("--jobs", type=int, default=4, help="clusters at the same time (4)")
    add("--time", default="60s", help="the window of a run (60s)")
    add("--walk-time", default="3m", metavar="TIME", help="the limit of a walk (3m)")
    add("--output", type=Path, default=Path("mutants"), metavar="DIR")
    add("--report", action="store_true", help="only print the stored results")
    args = parser.parse_args()
    cases = select_cases(args, parser)
    stop_on_signals()
    with ThreadPoolExecutor(args.jobs) as pool:
        measured = pool.map(lambda case: measure(case, args), cases)
        results = {case: result for case, result in zip(cases, measured) if result}
    score.print_score(results)
    cpu_s = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    print(f"\n{len(results)} of {len(cases)} cases in {args.output}; {cpu_s:.0f} s of CPU time")
    outcomes = [(score.outcome(case, one), score.group(case)) for case, one in results.items()]
    return int(stopping.is_set() or (score.CLAIMED, "always") in outcomes
               or any(outcome == score.FALSE_ALARM for outcome, _ in outcomes))


if __name__ == "__main__":
    sys.exit(main())
