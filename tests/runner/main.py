# SPDX-License-Identifier: Apache-2.0
"""Builds and runs tests of tests/table, as many at a time as the cores carry."""
import argparse
import contextlib
import multiprocessing
import os
import random
import re
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from fractions import Fraction
from functools import partial
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from pathlib import Path

import sources
import table
from costs import print_costs
from job import Job, Result
from points import Points
from supervisor import STOP_SIGNALS

SOURCE = Path(os.path.abspath(__file__)).parents[2]
FIXED_SEED = "1"


def draw_seed() -> str:
    return str(random.randrange(2, 1 << 31))


def duration(text: str) -> int:
    if match := re.fullmatch(r"(\d+)([smh])", text):
        return int(match[1]) * {"s": 1, "m": 60, "h": 3600}[match[2]]
    raise argparse.ArgumentTypeError(f"'{text}' is not a duration such as 90s, 5m or 2h")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME",
        help="a tier, a shard, a test (the end of its path), SHARD:TEST, or 'TEST ARGUMENT...'; "
             "default: check")
    add("--exact", action="store_true", help="a NAME has all arguments of its row, even if none")
    add("--build", type=Path, metavar="DIR", help="the build tree (default: build/)",
        default=os.environ.get("ORDEAL_BUILD") or SOURCE / "build")
    add("--cores", type=Fraction, default=Fraction(len(os.sched_getaffinity(0))),
        help="how many cores to fill (default: all)")
    add("--list", action="store_true", help="print the selected rows, or all, and run nothing")
    add("--costs", action="store_true",
        help="compare their cores and minutes with their last passes, and run nothing")
    more = parser.add_mutually_exclusive_group().add_argument
    more("--repeat", type=int, default=1, metavar="N",
         help="run each row N times with one seed, or until it fails")
    more("--time", type=duration, default=0, metavar="DURATION",
         help="search: start each row with fresh seeds for so long, or until it fails")
    add("--no-build", action="store_true", help="do not run make first")
    add("--resume", action="store_true",
        help="leave out the rows that have passed on these sources")
    add("--any-skip", action="store_true", help="accept skips that tests/allowed-skips lacks")
    options = parser.parse_intermixed_args()
    if options.cores <= 0 or options.repeat <= 0:
        parser.error("--cores and --repeat must be positive")
    if options.time and os.environ.get("ORDEAL_SEED"):
        parser.error("--time draws its own seeds; unset ORDEAL_SEED")
    if not (os.environ.get("ORDEAL_SEED") or "0").isdecimal():
        parser.error("ORDEAL_SEED must be a number")
    return options


def build(jobs: list[Job], directory: Path, cores: Fraction) -> bool:
    make = ["env", "-u", "MAKEFLAGS", "make", "-sk", "-C", str(directory),
            f"-j{max(int(cores), 1)}", "V=1"]  # with -s, V=1 prints only diagnostics
    targets = sorted({target for job in jobs for target in job.row.targets})
    begun = os.times()
    # 'all' runs a make of its own, which must not build a library beside another target.
    built = all(subprocess.call(make + goals) == 0 for goals in (["all"], targets) if goals)
    _, _, user_s, system_s, wall_s = (now - then for now, then in zip(os.times(), begun))
    print_times("made" if built else "FAIL", wall_s, user_s + system_s, "the test programs")
    return built


def run_in_child(job: Job, parent: Connection) -> None:
    with contextlib.suppress(BrokenPipeError):
        parent.send(job.run())


def fits(job: Job, running: list[Job], cores: Fraction) -> bool:
    return job.row.cores + sum(other.row.cores for other in running
                               if other.row.alone or other.background == job.background) <= cores


def schedule(jobs: list[Job], cores: Fraction,
             follow: Callable[[Job, Result], list[Job]]) -> Iterator[tuple[Job, Result]]:
    """Starts each job that fits into the free cores: long ones first, and of those the wide ones.

    Background jobs fill the cores a second time, because they get only the CPU time that the
    others leave. Jobs that run alone come before all others. Those that 'follow' a result take
    its cores.
    """
    waiting = sorted(jobs, key=lambda job: (not job.row.alone, -job.row.timeout_s, -job.row.cores))
    running: dict[Connection, tuple[Job, BaseProcess]] = {}
    signals: list[int] = []
    for number in STOP_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, lambda received, _: signals.append(received))
    while running or (waiting and not signals):
        for job in list(waiting):
            if fits(job, [other for other, _ in running.values()], cores) and not signals:
                reader, writer = multiprocessing.Pipe(duplex=False)
                process: BaseProcess = multiprocessing.get_context("fork").Process(
                    target=run_in_child, args=(job, writer), daemon=True)
                process.start()
                writer.close()
                running[reader] = job, process
                waiting.remove(job)
        ready = wait(list(running), timeout=0.5)
        for reader, (job, process) in list(running.items()):
            if reader in ready:
                try:
                    result = reader.recv()
                except EOFError:
                    result = Result(Points(failed=["its supervisor died"]))
                process.join()
                del running[reader]
                waiting[:0] = follow(job, result)
                yield job, result
            elif signals:
                process.terminate()


def print_times(word: str, wall_s: float, cpu_s: float, name: str) -> None:
    print(f"{word} {wall_s:7.1f} s wall {cpu_s:7.1f} s CPU  {name}", flush=True)


def print_result(job: Job, result: Result) -> None:
    found = result.points
    print_times("FAIL" if found.failed else "PASS" if found.passed else "SKIP",
                result.wall_s, result.cpu_s, job.row.title + f", seed {job.seed}" * job.searches)
    skips = [f"skipped: {reason}" for reason in sorted(set(found.skipped))]
    if text := "\n".join([*skips, *found.failed, result.details]).strip():
        print(textwrap.indent(text, "     "), flush=True)


def resume(jobs: list[Job]) -> list[Job]:
    """Returns the jobs that lack a pass. A failed search keeps its seed, or its bug could hide."""
    rest = []
    for job in jobs:
        if last := job.read_record():
            counts = (last.passed and last.sources == job.sources != ""
                      and (job.searches or last.seed == job.seed)
                      and (job.any_skip or not last.needs_any_skip))
            outcome = ("passed" if counts else
                       "has an outdated pass" if last.passed else "did not pass")
            print(f"{outcome} at commit {last.commit} with seed {last.seed}: {job.row.title}")
            if counts:
                continue
            if job.searches and not last.passed:
                job.seed = last.seed
        rest.append(job)
    return rest


def next_round(job: Job, result: Result, options: argparse.Namespace) -> list[Job]:
    """Returns the same row again while --repeat or --time lasts, unless it failed or skipped."""
    job = replace(job, passes=job.passes + 1, spent_s=job.spent_s + result.wall_s)
    if result.points.failed or not result.points.passed:
        return []
    if job.searches and job.spent_s < options.time:
        return [replace(job, seed=draw_seed())]
    return [job] if job.passes < options.repeat else []


def run(selected: list[Job], options: argparse.Namespace) -> int:
    jobs = resume(selected) if options.resume else selected
    title = " ".join(options.names or ["check"])
    if jobs:
        seeds = dict.fromkeys("fresh" if job.searches else job.seed for job in jobs)
        title += f": commit {jobs[0].commit}, seed {' and '.join(seeds)}"
    if options.resume:
        title += f", without {len(selected) - len(jobs)} tests that passed earlier"
    for job in jobs:
        job.write_record()
        job.passed_log.unlink(missing_ok=True)
    print(f"== {title}, {len(jobs)} tests on {float(options.cores):g} cores", flush=True)
    begun = time.monotonic()
    results, failures = [], []
    unfinished = {job.row.title for job in jobs}
    if options.no_build or build(jobs, options.build, options.cores):
        for job, result in schedule(jobs, options.cores, partial(next_round, options=options)):
            print_result(job, result)
            results.append(result)
            failures += [f"{job.row.title}: {why}" for why in result.points.failed]
            if not next_round(job, result, options):
                unfinished.remove(job.row.title)
    if unfinished:
        failures.append(f"{len(unfinished)} tests did not run to their end")
    print(f"== {title}, {(time.monotonic() - begun) / 60:.1f} minutes, "
          f"{sum(result.cpu_s for result in results) / 60:.1f} of CPU in tests")
    for failure in failures:
        print(f"failed: {failure}")
    print(f"{sum(result.points.passed for result in results)} passed, {len(failures)} failed, "
          f"{sum(len(result.points.skipped) for result in results)} skipped")
    return 1 if failures else 0


def make_jobs(rows: list[table.Row], options: argparse.Namespace) -> list[Job]:
    directory = options.build.resolve()
    commit = sources.find_commit(SOURCE) or "unknown"
    digest = "" if options.no_build else sources.digest(SOURCE, directory)
    jobs = []
    for row in rows:
        given = {**os.environ, **row.environment}.get("ORDEAL_SEED")
        searches = not given and (row.tier == "search" or options.time > 0)
        jobs.append(Job(row, SOURCE, directory, commit, digest,
                        draw_seed() if searches else given or FIXED_SEED, searches,
                        options.any_skip, row.idle and not all(one.idle for one in rows)))
    return jobs


def main() -> int:
    options = parse_options()
    try:
        rows = table.read(SOURCE / "tests/table", options.cores)
        if options.names or not (options.list or options.costs):
            named = [row for name in options.names or ["check"]
                     for row in table.select(rows, name, options.exact)]
            rows = [row for row in rows if row in named]
        if not options.list and not (options.build / "Makefile").exists():
            raise ValueError(f"{options.build} is not a build tree; run './bootstrap image'")
    except ValueError as error:
        print(f"tests/run: {error}", file=sys.stderr)
        return os.EX_USAGE
    if options.list:
        for row in rows:
            print(f"{row.tier:8} {row.shard:16} {row.name}")
        return 0
    if options.costs:
        print_costs(make_jobs(rows, options))
        return 0
    return run(make_jobs(rows, options), options)


if __name__ == "__main__":
    sys.exit(main())
