#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""The generator reaches all its features and shrinks, and a sample of its services breaks no law.
Each law notices a falsified result. With arguments, ORDEAL_SEED draws the sample."""
import copy
import itertools
import os
import re
import subprocess
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import yaml

import draws
import laws
import rounds
from cases import HERE
from description import Description
from observation import Observation, observe

sys.path.insert(0, str(HERE.parent / "lib"))
import host  # noqa: E402

ORDEAL = Path(os.environ.get("ORDEAL_BUILDDIR", "build"), "ordeal")
CORRECT, BROKEN, LEASE, OBSTRUCTED, *_ = SAMPLE = [*map(draws.parse, (
    "run,1,shards,set,lease,status,remembers,group-commit,log-rotation",
    "run,2,single,unique_ids,remembers,keys-ignored",
    "run,5,single,lease,short-ttl,stored-deadlines",
    "run,6,outbox,jobs,strict-sdk",
    "run,3,worker,counter,lag,warm-up",
    "run,4,proxy,set,data-in-helper,access-log,memory-only"))]
# Each of the first meets an obstacle, and the others must pass.
OBSTACLES = [*map(draws.parse, (
    "run,1,outbox,jobs,undeclared-lookups", "run,1,outbox,jobs,large-calls",
    "run,1,outbox,jobs,exactly-once,strict-sdk", "run,1,outbox,jobs,strict-sdk,large-calls",
    "run,1,single,set,large-responses", "run,1,proxy,set,status,large-responses"))]
NO_OBSTACLES = [*map(draws.parse, (
    "run,1,outbox,jobs,lookups", "run,1,single,unique_ids,api-style,token-login,ids-in-cookies"))]
NARROWED = [*map(draws.parse, (
    "run,1,outbox,jobs,fewest-keys,gives-up-at-once", "run,1,outbox,jobs,dead-letters,fewest-keys",
    "run,1,single,lock,handles,fewest-keys",
    "run,1,single,lock,fewest-keys,tokens-reset-by-election",
    "run,1,single,reservations,short-ttl,fixed-ttl,fewest-keys",
    "run,1,single,counter,remembers,fewest-keys,keys-ignored",
    "run,1,single,set,no-fuse,wal-not-synced", "gate,1,single,set,small-budget,wal-not-synced"))]
SHORT = ("--time", "6s", "--nemesis", "kill:target=all", "--nemesis-interval", "2s", "--rate", "30")
numbers = itertools.count(1)


def check(name: str, got: object, expected: object) -> None:
    print("ok" if got == expected else "not ok", next(numbers), "-", name)
    if got != expected:
        print(f"# got {got!r}, expected {expected!r}")


def check_draws() -> None:
    sample = [draws.from_seed(mode, seed) for mode in draws.MODES for seed in range(600)]
    words = [*draws.SHAPES, *draws.ENDPOINTS, *draws.FEATURES, *draws.BUGS]
    check("each word has one meaning", len(set(words)), len(words))
    check("each word is drawn", set(words).difference(*(one.words for one in sample)), set())
    check("a printed draw reads back", [one for one in sample if draws.parse(str(one)) != one], [])
    code = "".join(path.read_text()
                   for path in (HERE / "description.py", HERE / "rounds.py", *HERE.glob("*/*.py")))
    check("only a group of features has no effect of its own",
          [name for name, one in (draws.FEATURES | draws.BUGS).items() if f'"{name}"' not in code
           and not one.keys() & {"system", "requests", "promises", "options", "steps",
                                 "gate_options", "wrapper"}],
          ["api-style"])
    large = draws.parse("run,1,shards,log,set,status,remembers,key-ttl,warm-up,twin,memory-only")
    check("a draw shrinks to what its failure needs",
          str(rounds.shrink(large, lambda steps: [one for one in steps if "key-ttl" in one], 2)),
          "run,1,single,log,remembers,key-ttl")


def check_sample(runner: rounds.Runner, sample: list[draws.Draw]) -> None:
    results = runner.measure_all(sample)
    for draw in sample:
        check(str(draw), results[draw].failures if draw in results else "a starved host", [])


def check_obstacles(runner: rounds.Runner) -> None:
    check_sample(runner, OBSTACLES + NO_OBSTACLES)
    check("the obstacles were met", [one for one in OBSTACLES + NO_OBSTACLES if observe(
        Description(one), runner.directory(one)).was_obstructed], OBSTACLES)


def check_lease(directory: Path) -> None:
    params = yaml.safe_load((directory / "runs/latest/scenario.yaml").read_text())["workload"]
    history = subprocess.run([ORDEAL, "history", "cat", directory / "runs/latest"], check=True,
                             capture_output=True, text=True).stdout
    sent = set(re.findall(r"invoke +acquire .* ttl_ms=(\d+)", history))
    check("a default run has the system's TTL, and late holders",
          (sent, params["late_percent"] > 0), ({"1200"}, True))


def check_falsified(correct: Observation, broken: Observation, obstructed: Observation) -> None:
    def falsify(name: str, law: int, original: Observation,
                change: Callable[[Observation], object]) -> None:
        change(seen := copy.deepcopy(original))
        check(f"law {law} notices {name}", {one.law for one in laws.check(seen)}, {law})

    def claim_all(seen: Observation) -> None:
        seen.report["status"] = "passed"
        for item in seen.report["properties"]:
            item["state"] = item["state"].replace("violated", "held")

    def accuse_another(seen: Observation) -> None:
        once = seen.trials[0].executions().most_common()[-1][0]
        for finding in seen.report["findings"]:
            finding["accused"] = [once]

    def blame_a_later_fault(seen: Observation) -> None:
        seen.trials[0].acts[0]["time_ns"] = 0
        seen.report["diagnosis"].update(blame="likely", fault=seen.report["faults"][-1])

    def accuse(seen: Observation) -> None:
        seen.report.update(status="violation", findings=broken.report["findings"])

    def lose_a_job(seen: Observation) -> None:
        seen.trials[0].truth.append({"event": "abandoned"})

    check("the truth confirms the violation", broken.caught, True)
    falsify("a violation without a bug", 1, broken, lambda seen: seen.trials[0].truth.clear())
    falsify("a false claim", 2, broken, claim_all)
    falsify("an innocent operation", 3, broken, accuse_another)
    falsify("an innocent fault", 3, broken, blame_a_later_fault)
    falsify("faults that never occurred", 4, correct, lambda seen: seen.trials[0].faults.clear())
    falsify("a violation after an obstacle", 9, obstructed, accuse)
    falsify("a pass despite its harm", 9, correct, lose_a_job)
    calm = Observation(Description(draws.parse("run,1,outbox,jobs,job-dropped")),
                       {"status": "passed"}, [replace(broken.trials[0], faults=[])])
    check("law 7 notices a pass", len([*laws.visible_bugs_never_pass(calm)]), 1)
    idle = Observation(Description(draws.parse("run,1,single,set,upgrade")), {
        "status": "passed", "properties": [{"property": "upgrade", "state": "untested"}]}, [])
    check("law 8 notices an untested feature", {one.law for one in laws.check(idle)}, {8})
    for words, status, truth in (("keys-ignored", "passed", broken.trials[0].truth),
                                 ("status", "violation", [])):
        narrowed = Description(draws.parse(f"run,2,single,unique_ids,remembers,no-fuse,{words}"))
        check(f"law 10 notices {status}", len([*laws.less_never_turns_a_verdict(Observation(
            narrowed, {"status": status}, [replace(broken.trials[0], truth=truth)]))]), 1)
    twin = replace(correct, report=correct.report | {"status": "unknown"})
    check("law 5 notices another verdict", {one.law for one in laws.check(correct, twin)}, {1, 5})


def main(mode: str = "", count: str = "0") -> None:
    host.need("local-nodes", "fuse")
    with host.work_directory() as work:
        runner = rounds.Runner(ORDEAL, Path(work), host.CASES)
        if mode == "pairs":
            check_sample(runner, [*draws.pairs()])
        elif mode == "narrowed":
            check_sample(runner, NARROWED)
        elif mode == "obstacles":
            check_obstacles(replace(runner, keep=True))
        elif mode:
            first = int(os.environ["ORDEAL_SEED"])
            check_sample(runner, [draws.from_seed(mode, first + i) for i in range(int(count))])
        else:
            check_draws()
            check_sample(replace(runner, keep=True, run_options=SHORT), SAMPLE)
            check_lease(runner.directory(LEASE))
            check_falsified(*(observe(Description(one), runner.directory(one))
                              for one in (CORRECT, BROKEN, OBSTRUCTED)))
    print(f"1..{next(numbers) - 1}")


main(*sys.argv[1:])
