#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Runs generated services on an idle and on a busy host (README.md). Run it again to resume.

Exits with 1 if the load has flipped a verdict, if it has made more than a tenth 'infra', or if
Ordeal failed.
"""
import argparse
import contextlib
import json
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path
from statistics import median

import draws
from description import Description
from draws import Draw
from launch import stop_on_signals, stopping, store_json
from observation import observe
from rounds import Runner, seeds


@dataclass
class Outcome:
    draw: str
    status: str
    broken: bool  # its bug has acted
    seconds: float
    load: float  # the host's average of the last minute


@contextlib.contextmanager
def busy_processes(count: int) -> Iterator[None]:
    """Each has its own session, as each run has: the kernel may share the CPUs by session."""
    command = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
    processes = [subprocess.Popen(command, start_new_session=True) for _ in range(count)]
    try:
        yield
    finally:
        for process in processes:
            process.kill()
            process.wait()


def measure(runner: Runner, draw: Draw) -> Outcome | None:
    """Unlike rounds.py, this keeps the first result, whatever the host did."""
    directory, service = runner.directory(draw), Description(draw)
    path = directory.with_suffix(".json")
    if not path.exists():
        seconds = runner.run(service, directory)
        if stopping.is_set():
            return None
        seen = observe(service, directory)
        store_json(path, asdict(Outcome(str(draw), seen.status, seen.acted, seconds,
                                        os.getloadavg()[0])))
        print(f"{directory}: {seen.status} in {seconds:.0f} s", file=sys.stderr, flush=True)
    return Outcome(**json.loads(path.read_text()))


def measure_all(runner: Runner, wanted: list[Draw], processes: int) -> list[Outcome | None]:
    with busy_processes(processes), ThreadPoolExecutor(runner.jobs) as pool:
        return list(pool.map(lambda draw: measure(runner, draw), wanted))


def report(pairs: list[tuple[Outcome, Outcome]]) -> bool:
    """Returns whether the load has left the verdicts alone."""
    def show(title: str, found: list[Outcome]) -> int:
        print(f"{title}: {len(found)}", *(one.draw for one in found), sep="\n  ")
        return len(found)

    flipped = [busy for idle, busy in pairs
               if (idle.status, busy.status) == ("violation", "passed")]
    wrong = show("violation when idle, passed when busy", [one for one in flipped if one.broken])
    show("the same, but the bug did not act when busy", [one for one in flipped if not one.broken])
    for host, outcomes in zip(("idle", "busy"), zip(*pairs)):
        broken = [one for one in outcomes if one.broken]
        print(f"{host}: a bug acted in {len(broken)} of {len(outcomes)}, and "
              f"{sum(one.status == 'violation' for one in broken)} of those are violations; "
              f"the median load was {median(one.load for one in outcomes):.1f}")
        wrong += show(f"{host}: correct, but a violation",
                      [one for one in outcomes if one.status == "violation" and not one.broken])
        wrong += show(f"{host}: Ordeal failed",
                      [one for one in outcomes if one.status in ("no result", "internal")])
        print(f"{host}: {dict(Counter(one.status for one in outcomes))}")
    lost = show("infra only when busy",
                [busy for idle, busy in pairs if busy.status == "infra" != idle.status])
    return not wrong and 10 * lost <= len(pairs)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("ordeal", type=Path)
    add("draws", nargs="*", type=draws.parse, metavar="DRAW", help="as a report prints it")
    add("--runs", type=seeds, default=[], metavar="FIRST-LAST", help="the seeds for 'run'")
    add("--processes", type=int, default=8, help="busy processes (8)")
    add("--only", choices=("idle", "busy"), help="run this half now, and report nothing")
    add("--jobs", type=int, default=6, help="services at the same time (6)")
    add("--output", type=Path, default=Path("busy"), metavar="DIR", help="one for each build")
    args = parser.parse_intermixed_args()
    wanted = [*args.draws, *(draws.from_seed("run", one) for one in args.runs)]
    if not wanted:
        parser.error("give --runs or a draw")
    stop_on_signals()
    halves = [measure_all(Runner(args.ordeal, args.output / host, args.jobs), wanted, count)
              for host, count in (("idle", 0), ("busy", args.processes))
              if args.only in (None, host)]
    if args.only:
        return int(None in halves[0])
    pairs = [(one, other) for one, other in zip(*halves) if one and other]
    return int(not report(pairs) or len(pairs) < len(wanted))


if __name__ == "__main__":
    sys.exit(main())
