#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""pairs.py [NAME...]: laws of a hunt's pairwise search, under simulation.

Each law gets $ORDEAL_TRIALS seeds, from $ORDEAL_SEED on. The pairs that a hunt reports are compared
with what its trials really did.
"""
import itertools
import json
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from simulated import (HERE, INSUFFICIENT, PASSED, VIOLATION, Json, World, attempt,  # noqa: E402
                       bug, print_point)

Pairs = set[frozenset[str]]
HUNT = "hunt ./kv --nemesis crash,pause --no-shrink --format json"
CRASHES = ["fault kill", "fault power-cut"]


def pairs_of(hunt: Json, letters: str) -> Pairs:
    values = hunt["pairs"]["values"]
    names = sorted(values, key=lambda name: len(values[name]["with"]))
    return {frozenset((name, other)) for name in names
            for other, letter in zip(names, values[name]["with"]) if letter in letters}


def true_pairs(trials: list[Json]) -> Pairs:
    """Habits are left out, and a fault stands for the kind of its name."""
    pairs: Pairs = set()
    for t in trials:
        if t["scenario"] != "trial" or t["status"] not in ("passed", "violation"):
            continue
        values = [f"nodes {t['node_count']}", *["fault none"] * (not t["faults"]),
                  *(f"knob {name}={values[0]}" for name, values in t["knobs"].items()),
                  *(f"workload {one['name']}" for one in t["workloads"]),
                  *(f"episode {name}" for name, end in t["episodes"].items() if end == "finished"),
                  *(f"fault {f['fault']}" for f in t["faults"] if f["effect"] == "confirmed")]
        pairs |= set(map(frozenset, itertools.combinations(values, 2)))
    return pairs


def of_dimensions(pairs: Pairs, *dimensions: str) -> Pairs:
    return {pair for pair in pairs if all(name.split()[0] in dimensions for name in pair)}


def scenarios(w: World) -> list[Json]:
    lines = w.last("runs/hunts/*-*/ledger.jsonl").read_text().splitlines()
    return [record["definition"] for record in map(json.loads, lines) if "definition" in record]


def widen(w: World, shares: bool = True) -> None:
    """Gives the system more workloads, a knob and episodes."""
    fixed = dict.fromkeys(["register", "set", "counter", "kv"], {"params": {"keys": 2}})
    path = w.last("kv/system.yaml")
    path.write_text(path.read_text().replace("[register]", "[register, set, queue, counter, kv]")
                    .replace("exec /data/opt/server", "exec /data/opt/server {batch}")
                    + "knobs: {batch: [100, 10, 1]}\n"
                    + ("promises: [independent_workloads]" if shares else f"workloads: {fixed}")
                    + "\n")
    w.keys["episode_ms"] = 3000


def ten_minutes_on_etcd_cover_the_basic_pairs(w: World) -> None:
    hunt = w.run("hunt etcd --provider local --time 10m --format json", PASSED, episode_ms=7000,
                 failing_sizes=[4]).json
    met = true_pairs(w.trials())
    episodes = [name for name in hunt["pairs"]["values"] if name.startswith("episode")]
    assert len(episodes) >= 17 and len(hunt["workloads"]) >= 14, episodes
    wanted = [*itertools.product(episodes, (f"workload {name}" for name in hunt["workloads"]
                                            if name != "api")),
              *itertools.product((f"nodes {count}" for count in (1, 2, 3, 5, 6, 7)), CRASHES)]
    missing = [pair for pair in wanted if frozenset(pair) not in met]
    assert missing == [("episode stall", "workload lock")], missing  # it is exempt from slow disks
    assert any(one["name"] == "api" for t in w.trials()[:5] for one in t["workloads"])
    for t in w.trials():
        if any(one["name"] == "lock" for one in t["workloads"]):
            assert not any(re.match("clock|disk|io", f["fault"]) for f in t["faults"])
    check = subprocess.run([sys.executable, HERE / "../bench/bench-pairs", hunt["directory"]],
                           capture_output=True, text=True)
    assert check.returncode == 0, check.stdout + check.stderr


def a_short_hunt_restarts_a_voter_among_three_nodes(w: World) -> None:
    """It stands for all sequences: sweeps, the walk and the basic pairs must leave them lanes."""
    w.run("hunt etcd --provider local --time 4m", episode_ms=7000, lanes=4, failover_ms=500)
    sizes = [one["nodes"] for one in scenarios(w)
             if '{"status": "term", "node": "backups"}' in json.dumps(one)]
    assert sizes[:1] == [3], sizes


def locks_keep_their_standby_client_in_a_shared_trial(w: World) -> None:
    w.run("hunt etcd --provider local --time 30s")
    control = next(one for one in scenarios(w) if "more_workloads" in one)
    clients = {one["name"]: one["clients"] for one in control["more_workloads"]}
    assert clients["lock"] == clients["lease"] == 6 > clients["set"], clients


def a_workload_that_never_works_rules_out_a_pass(w: World) -> None:
    widen(w, shares=False)
    hunt = w.run("hunt ./kv --time 10m --format json", INSUFFICIENT, broken_workload="set").json
    assert hunt["trials"]["passed"] > hunt["trials"]["infra"]
    assert [gap["text"] for gap in hunt["gaps"]] == [
        "not tested: set: no trial with a verdict had it; raise --time"]


def the_first_crash_meets_all_workloads(w: World) -> None:
    widen(w)
    w.run("hunt ./kv --time 30s")
    crash = scenarios(w)[2]  # after the calibration and the control
    assert [one["target"] for one in crash["nemesis"]["faults"]] == ["all"]
    assert len(crash["more_workloads"]) == 4


def one_node_owes_no_partition(w: World) -> None:
    hunt = w.run("hunt ./kv --nodes 1 --time 30s --format json").json
    names = {name for pair in pairs_of(hunt, ".x") for name in pair}
    assert "fault kill" in names and "fault isolate" not in names, names


def a_lock_alone_stays_exempt(w: World) -> None:
    hunt = w.run("hunt etcd --provider local --workload lock --time 1m --format json",
                 episode_ms=7000).json
    assert "episode restart" in hunt["pairs"]["values"]
    assert "episode stall" not in hunt["pairs"]["values"]


def only_what_happened_is_covered(w: World) -> None:
    widen(w)
    hunt = w.run(f"{HUNT} --time 3m", lost_node=0.3, harmless_faults=["pause"]).json
    covered, met = pairs_of(hunt, "x"), true_pairs(w.trials())
    assert hunt["pairs"]["covered"] == len(covered) > 0
    assert any(f["fault"] == "pause" for t in w.trials() for f in t["faults"])
    for dimension in "episode", "fault":
        compared = of_dimensions(pairs_of(hunt, "x."), dimension, "nodes", "workload", "knob")
        assert covered & compared == met & compared, (covered ^ met) & compared


def a_size_that_only_started_was_not_tested(w: World) -> None:
    out = w.run("hunt ./kv --nemesis kill --time 3m", harmless_faults=["kill"], episode_ms=1000,
                failing_sizes=[1]).out
    assert re.search(r"^nodes +no fault tested on 5.*; does not start on 1$", out, re.M), out
    assert re.search(r"^not tested: \d+ pairs.*fault kill with workload register", out, re.M), out
    assert "<b>nodes 5</b>: kill" in w.last("runs/hunts/*/report.html").read_text()
    assert not any("nodes 1" in pair for pair in pairs_of(w.load("runs/hunts/*/hunt.json"), ".x"))


def the_next_hunt_continues_even_after_a_narrow_one(w: World) -> None:
    widen(w, shares=False)
    first = w.run(f"{HUNT} --time 3m --seed 1").json
    assert "independent_workloads" in first["not_shared"]
    narrow = w.run(f"{HUNT} --time 1s --workload register").json
    assert not any("workload set" in pair for pair in pairs_of(narrow, ".ex"))
    second = w.run(f"{HUNT} --time 3m --seed 1").json
    assert pairs_of(first, "x") < pairs_of(second, "ex") and pairs_of(second, "e")
    assert of_dimensions(pairs_of(second, "x") - pairs_of(first, "x"), "episode", "workload")


def a_resumed_hunt_keeps_its_pairs_until_a_rebuild(w: World) -> None:
    widen(w)
    w.run(f"{HUNT} --time 80s", mishap="lose-host", after=40)
    before = w.load("runs/hunts/*/hunt.json")
    resume = f"hunt --resume '{before['directory']}' --format json"
    covered = pairs_of(w.run(resume).json, "x")
    assert set() < pairs_of(before, "x") < covered
    w.rebuild()
    assert pairs_of(w.run(f"{resume} --time 1ms").json, "e") == covered


def a_merge_has_the_pairs_of_its_parts(w: World) -> None:
    widen(w)
    one, two = (pairs_of(w.run(f"{HUNT} --time 80s --part {i}/2 -o part{i}").json, "x")
                for i in (1, 2))
    assert one - two and two - one
    assert pairs_of(w.run("merge part1 part2 --format json").json, "x") == one | two


def a_finding_belongs_to_the_workload_that_showed_it(w: World) -> None:
    widen(w)
    hunt = w.run(f"{HUNT} --time 3m", VIOLATION,
                 bugs=[bug("queue: lost") | {"workload": "queue"}]).json
    assert hunt["findings"][0]["plan"].startswith("queue and 4 more workloads, 3 nodes")
    text = w.last("runs/hunts/*/finding-1/scenario.yaml").read_text()
    assert re.search(r"^workload:\W*name: queue", text, re.M), text
    assert any(len(t["workloads"]) == 4 and t["status"] == "passed" for t in w.trials())


LAWS = [ten_minutes_on_etcd_cover_the_basic_pairs, a_lock_alone_stays_exempt,
        only_what_happened_is_covered,
        a_size_that_only_started_was_not_tested, the_next_hunt_continues_even_after_a_narrow_one,
        a_resumed_hunt_keeps_its_pairs_until_a_rebuild, a_merge_has_the_pairs_of_its_parts,
        a_finding_belongs_to_the_workload_that_showed_it,
        a_short_hunt_restarts_a_voter_among_three_nodes,
        locks_keep_their_standby_client_in_a_shared_trial, one_node_owes_no_partition,
        a_workload_that_never_works_rules_out_a_pass, the_first_crash_meets_all_workloads]


def main() -> int:
    first = int(os.environ.get("ORDEAL_SEED", 1))
    seeds = range(first, first + int(os.environ.get("ORDEAL_TRIALS", 1)))
    chosen = [one for one in LAWS if any(name in one.__name__ for name in sys.argv[1:] or [""])]
    failed = not chosen
    for number, one in enumerate(chosen, 1):
        problems = [line for seed in seeds for line in attempt(one, seed)]
        print_point(number, one, problems)
        failed |= bool(problems)
    print(f"1..{len(chosen)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
