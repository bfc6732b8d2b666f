#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every scenario that Ordeal writes, it also accepts. tests/sessions has those of the shell.

Each command runs in $ORDEAL_TRIALS drawn worlds, from $ORDEAL_SEED on.
"""
import os
import re
import sys
from random import Random

sys.dont_write_bytecode = True
from simulated import (PASSED, VIOLATION, World, attempt, bug, print_point,  # noqa: E402
                       scenario)

FAULTS = ["kill", "pause", "stop", "partition", "net-delay", "power-cut"]
STALE = "linearizable: stale read"


def draw_world(w: World, rng: Random) -> None:
    w.keys |= {"lanes": rng.randint(1, 2), "failover_ms": rng.choice([300, 1000, 4000])}
    if rng.random() < 0.5:
        path = w.last("kv/system.yaml")
        path.write_text(re.sub("(?m)^start: .*", r"\g<0> {mode}", path.read_text())
                        + "knobs: {mode: [fast, 'no', '1.10']}\n")


def assert_accepted(w: World, *patterns: str) -> None:
    """Plans each different scenario in the world. The patterns must be among them."""
    files = {path: text for path in w.paths("**/*.yaml")
             if re.search(r'(?m)(^|")(workload|runs)"?:', text := path.read_text())}
    for pattern in patterns:
        assert files.keys() & w.paths(pattern), f"no scenario is {pattern}"
    for path in {text: path for path, text in files.items()}.values():
        assert "BLOCKED" not in w.run(f"plan '{path}'", PASSED).out


def hunts(w: World, rng: Random) -> None:
    """One lane needs over five minutes to try each fault. The finding ends the hunt."""
    w.run("hunt ./kv --time 1h --max-findings 1", VIOLATION,
          bugs=[bug(STALE, rng.choice(FAULTS[:2]), probability=rng.choice([0.6, 1]))])
    assert_accepted(w, "runs/hunts/*/finding-1/scenario.yaml")


def sweeps(w: World, rng: Random) -> None:
    """Sweeps wait for half of the time, and then for a trial of up to 40 failovers."""
    w.run(f"hunt ./kv --nemesis crash,pause --time {4 + w.keys['failover_ms'] // 1000}m "
          "--max-findings 1", VIOLATION, state_bug=STALE)
    assert_accepted(w, "runs/hunts/*/finding-1/**/scenario.yaml")


def crash_states(w: World, rng: Random) -> None:
    """The recorded run has faults at fixed times, or the episodes of a crash walk."""
    w.write("run.yaml", scenario("recorded", *rng.choices(FAULTS, k=rng.randint(0, 4))))
    w.run("gate ./kv nightly --only '*crash-points*'")
    for words in "run.yaml", w.last("runs/gates/*/row-*.yaml"):
        w.run(f"run {words}", PASSED, episode_ms=rng.choice([2000, 20000]))
        w.run(f"states {w.trials()[-1]['bundle']}", PASSED)
    assert_accepted(w, "runs/*/*/state-*/scenario.yaml")


def shrinks(w: World, rng: Random) -> None:
    faults = rng.choices(FAULTS, k=rng.randint(1, 4))
    needs = faults[rng.randint(0, len(faults)):][:2]
    w.write("run.yaml", scenario("failing", *faults) | {"nodes": rng.choice([3, 5])})
    w.run(f"run run.yaml --clients {rng.randint(1, 4)}", VIOLATION, bugs=[bug(STALE, *needs)])
    w.run("shrink --budget 10m", bugs=[bug(STALE, *needs, probability=rng.choice([0.5, 1]))])
    assert_accepted(w, "runs/shrinks/*/shrunk.yaml")


def gates(w: World, rng: Random) -> None:
    words = f"./kv {rng.choice(['ci', 'nightly'])} --nodes {rng.choice([3, 5])}"
    w.run(f"gate {words}", VIOLATION, bugs=[bug(STALE, rng.choice(FAULTS[:2]))])
    w.run(f"plan {words} --write suite.yaml", PASSED)
    assert_accepted(w, "runs/gates/*/row-*.yaml", "suite.yaml")


def main() -> int:
    first = int(os.environ.get("ORDEAL_SEED", 1))
    writers = [hunts, sweeps, crash_states, shrinks, gates]
    failed = False
    for number, writer in enumerate(writers, 1):
        def test(w: World) -> None:
            rng = Random(f"{writer.__name__} {w.keys['seed']}")
            draw_world(w, rng)
            writer(w, rng)

        seeds = range(first, first + int(os.environ.get("ORDEAL_TRIALS", 2)))
        problems = next(filter(None, (attempt(test, seed) for seed in seeds)), [])
        print_point(number, writer, problems)
        failed |= bool(problems)
    print(f"# {World.command_count} commands in {sum(os.times()[:4]):.1f} s of CPU time")
    print(f"1..{len(writers)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
