#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A gate with a violation that comes only once is killed at a random moment and resumed.

Whenever a bundle has the violation, the resumed gate must exit with 1.  $ORDEAL_SEED
repeats the moments of an earlier test.
"""
import concurrent.futures
import contextlib
import glob
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from typing import Callable, NamedTuple

SOURCE = os.environ["ORDEAL_SRCDIR"]
sys.dont_write_bytecode = True
sys.path.insert(0, SOURCE + "/tests/lib")
import host  # noqa: E402

ORDEAL = os.environ["ORDEAL_BUILDDIR"] + "/ordeal"
SYSTEM = os.path.join(SOURCE, "tests/released/9d9eafcd/home", "faulty")
MOMENTS = 6  # each way with and without a recovery; tests/suites/laws.py tries every record
WAYS = ["SIGKILL of the gate", "SIGKILL of the gate and its runs", "SIGTERM"]
SUITE = """id: rows
provider: local
runs:
  - scenario: {id: first, window: 2s, workload: {name: register, clients: 1, rate: 40, keys: 1}}
  - scenario: {id: second, window: 1s, workload: {name: register, clients: 1, rate: 40, keys: 1}}
"""


class Outcome(NamedTuple):
    killed: bool  # the gate had not ended yet
    recorded: bool  # a bundle had the violation before the gate was resumed
    problems: list[str]


class Gate:
    """A gate in a directory of its own."""

    def __init__(self, work: str) -> None:
        self.home = tempfile.mkdtemp(dir=work)
        self.flag = self.home + "/lie"
        self.env = dict(os.environ, TMPDIR=self.home, XDG_RUNTIME_DIR=self.home, LIE_ONCE=self.flag,
                        ORDEAL_OUTPUT=self.home + "/runs", ORDEAL_IGNORE_STARVATION="1")
        subprocess.run(["cp", "-R", "--no-preserve=mode", SYSTEM, self.home + "/kv"], check=True)
        subprocess.run(["sed", "-i", f"s,^client: ,&python3 -S {SOURCE}/tests/lib/lie-once.py ,",
                        self.home + "/kv/system.yaml"], check=True)
        with open(self.home + "/rows.yaml", "w") as suite, open(self.flag, "w"):
            suite.write(SUITE)
        self.process = self.start("gate", "./rows.yaml", "--system", "./kv")

    def start(self, *words: str) -> "subprocess.Popen[bytes]":
        with open(self.home + "/log", "a") as log:
            return subprocess.Popen([ORDEAL, *words], cwd=self.home, env=self.env,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_for(self, event: Callable[[], object]) -> float:
        """Returns the seconds until the event, or until the end of the gate."""
        began = time.monotonic()
        while not event() and self.process.poll() is None:
            time.sleep(0.01)
        return time.monotonic() - began

    def directories(self) -> list[str]:
        return [os.path.dirname(path) for path in glob.glob(self.home + "/runs/gates/*/gate.json")]

    def has_lied(self) -> bool:
        return not os.path.exists(self.flag)

    def processes(self) -> dict[int, str]:
        """Returns the commands of all that have this gate's environment or name its directory."""
        found = {}
        for path in glob.glob("/proc/[0-9]*"):
            with contextlib.suppress(OSError), open(path + "/environ", "rb") as environment, \
                    open(path + "/cmdline", "rb") as file:
                command = file.read()
                if (self.home + "/").encode() in command + environment.read():
                    found[int(path[6:])] = command.replace(b"\0", b" ").decode(errors="replace")
        return found

    def kill(self, way: str) -> None:
        runs = []
        if way == WAYS[1]:
            self.process.send_signal(signal.SIGSTOP)
            runs = [pid for pid, command in self.processes().items()
                    if os.path.basename(command.split(" ")[0]) == "ordeal"]
        self.process.send_signal(signal.SIGTERM if way == "SIGTERM" else signal.SIGKILL)
        for pid in runs:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.process.wait(120)

    def has_violation(self) -> bool:
        for path in glob.glob(self.home + "/runs/**/manifest.json", recursive=True):
            with contextlib.suppress(FileNotFoundError), open(path) as file:
                if json.load(file)["status"] == "violation":
                    return True
        return False

    def leftovers(self) -> list[str]:
        deadline = time.monotonic() + 30
        while (left := self.processes()) and time.monotonic() < deadline:
            time.sleep(0.2)
        return [f"process {pid} is left: {command}" for pid, command in left.items()]

    def log(self) -> list[str]:
        with open(self.home + "/log", errors="replace") as file:
            return file.read().splitlines()[-12:]


def measure(work: str) -> tuple[int, float, float]:
    """Returns the status of an undisturbed gate, and its seconds before and after the lie."""
    gate = Gate(work)
    gate.wait_for(gate.directories)
    before, after = gate.wait_for(gate.has_lied), gate.wait_for(lambda: False)
    return gate.process.wait(), before, after


def kill_and_resume(work: str, way: str, moment: float, before: float, recover: bool) -> Outcome:
    """A moment after the lie counts from the lie, so that a slow start does not shift it."""
    gate = Gate(work)
    gate.wait_for(gate.directories)
    if moment >= before:
        gate.wait_for(gate.has_lied)
    time.sleep(moment - before if moment >= before else moment)
    killed = gate.process.poll() is None
    gate.kill(way)
    if recover:
        gate.start("recover").wait(120)
    recorded = gate.has_violation()
    status = gate.start("gate", "--resume", gate.directories()[0]).wait(120)
    gate.start("recover").wait(120)
    problems = gate.leftovers()
    # A lie is lost if the run was killed before it wrote it to the history.
    expected = int(recorded or gate.has_violation())
    if status != expected:
        problems += [f"the resumed gate exits with {status}, not {expected}", *gate.log()]
    return Outcome(killed, recorded, problems)


def main() -> int:
    host.need("local-nodes")
    seed = int(os.environ.get("ORDEAL_SEED", 1))
    rng = random.Random(seed)
    results = []

    def point(name: str, problems: list[str]) -> None:
        results.append(not problems)
        print(f"{'not ok' if problems else 'ok'} {len(results)} - {name}",
              *(f"#   {line}" for line in problems), sep="\n", flush=True)

    print(f"# ORDEAL_SEED={seed}")
    with host.work_directory() as work, \
            concurrent.futures.ThreadPoolExecutor(host.CASES) as pool:
        status, before, after = measure(work)
        point("an undisturbed gate fails", [] if status == 1 else [f"exit status {status}"])
        started = []
        # Each moment is in a part of the gate's time of its own.  In every other case the
        # resumed gate meets the killed runs before 'ordeal recover' does.
        for number in range(MOMENTS):
            way, recover = WAYS[number % len(WAYS)], number % 2 == 0
            share = (number + rng.random()) / MOMENTS
            # A slow first start must not move most of the moments before the lie.
            moment = 6 * share * before if share < 1 / 6 else before + (6 * share - 1) / 5 * after
            started.append((f"{way} at {moment:.2f} s{', then recover' if recover else ''}",
                            pool.submit(kill_and_resume, work, way, moment, before, recover)))
        outcomes = []
        for name, future in started:
            outcomes.append(future.result())
            point(name, outcomes[-1].problems)
    count = sum(one.killed and one.recorded for one in outcomes)
    print(f"# {count} of {MOMENTS} gates were killed and had the violation in a bundle")
    point("enough killed gates had the violation", [] if 3 * count >= MOMENTS else ["too few"])
    print(f"1..{len(results)}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
