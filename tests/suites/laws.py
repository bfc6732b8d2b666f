#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""laws.py [NAME...]: laws of whole commands, in worlds that are drawn from seeds.

Each law gets $ORDEAL_TRIALS seeds, from $ORDEAL_SEED on. What a command reports is compared with
what its trials really did, which the simulation logs apart from any ledger.
"""
import json
import os
import shutil
import sys
from pathlib import Path
from random import Random
from typing import Callable

sys.dont_write_bytecode = True
from simulated import (INFRA, INSUFFICIENT, KILLED, PASSED, ROWS, USAGE, VIOLATION,  # noqa: E402
                       Json, Result, World, attempt, bug, print_point, scenario)

Law = Callable[[World, Random], None]
LAWS: list[Law] = []
FAULTS = ["kill", "pause", "stop"]
SIGNATURES = ["linearizable: stale read", "set-full: lost", "split_brain: two primaries"]
STOPS = ["interrupt", "kill", "lose-host", "fill-disk"]
JSON = "--format json"
HUNT = "hunt ./kv --nemesis crash,pause"
# The start of a command, a step of its pool, and the end of an interrupted trial.
GRACE_S = 4


def law(function: Law) -> Law:
    LAWS.append(function)
    return function


# ---- drawing ----

def draw_bugs(w: World, rng: Random, least: int = 0) -> None:
    w.keys["lanes"] = rng.randint(1, 3)
    w.keys["bugs"] = [bug(signature, *rng.sample(FAULTS, rng.randint(0, 1)),
                          probability=rng.choice([0.2, 0.5, 1]))
                      for signature in rng.sample(SIGNATURES, rng.randint(least, 2))]
    w.write("kv/known-findings.yaml", [
        {"signature": one["signature"], "link": "issue-1",
         **rng.choice([{}, {"faults": ["pause"]}])}
        for one in w.keys["bugs"] if rng.random() < 0.4])


def draw_rows(rng: Random) -> list[Json]:
    return [scenario(f"row{i}", *rng.choices(FAULTS, k=rng.randint(1, 3)))
            for i in range(rng.randint(3, 4))]


def draw_losses(w: World, rng: Random) -> None:
    w.keys |= rng.choice([{}, {}, {"lost_node": 0.2}, {"dead_driver": 0.2}])


def failing_run(w: World, rng: Random, probability: float) -> list[str]:
    """Leaves a violation in runs/latest. Returns the faults that it needs."""
    faults = rng.choices(FAULTS, k=rng.randint(2, 4))
    needs = [faults[i] for i in sorted(rng.sample(range(len(faults)), rng.randint(1, 2)))]
    w.write("run.yaml", scenario("failing", *faults))
    w.run("run run.yaml --clients 1", VIOLATION, bugs=[bug(SIGNATURES[0], *needs)])
    w.keys |= {"lanes": rng.randint(1, 3),
               "bugs": [bug(SIGNATURES[0], *needs, probability=probability)]}
    return needs


def with_mishaps(w: World, rng: Random, words: str, mishaps: list[str], writes: int,
                 *statuses: int) -> list[Result]:
    """Runs a command into a few mishaps, resumes it after each, and lets it finish."""
    kind = words.split()[0]
    results = []
    for left in range(rng.randint(1, 3), -1, -1):
        begun = w.paths(f"runs/{kind}s/*/{kind}.json")
        keys: Json = {"mishap": rng.choice(mishaps), "after": rng.randint(1, writes)}
        command = f"{kind} --resume '{begun[0].parent}'" if begun else words
        results.append(w.run(f"{command} {JSON}", *statuses, **(keys if left else {})))
        if results[-1].status == PASSED and kind != "shrink":
            assert not new_signatures(w, w.trials())
    return results


# ---- the truth ----

def signatures(trials: list[Json]) -> set[str]:
    return {f["signature"] for t in trials if not t["canary"] for f in t["findings"]}


def new_signatures(w: World, trials: list[Json]) -> set[str]:
    known = w.load("kv/known-findings.yaml")

    def is_known(t: Json, f: Json) -> bool:
        earlier = {fault["fault"] for fault in t["faults"] if fault["begun_ns"] <= f["time_ns"]}
        return any(entry["signature"] == f["signature"] and earlier >= {*entry.get("faults", [])}
                   for entry in known)

    return {f["signature"] for t in trials if not t["canary"] for f in t["findings"]
            if not is_known(t, f)}


def groups(report: Json) -> list[tuple[list[str], bool]]:
    """Returns the signatures of each finding of a gate or a hunt, and whether it is known."""
    return sorted((sorted(f.get("signatures") or [f["signature"]]),
                   "known" in f or f.get("state") == "known")
                  for f in report.get("findings", []) if f.get("state") != "not seen")


def assert_truthful(w: World, result: Result, trials: list[Json]) -> None:
    reported = {signature for group, _ in groups(result.json) for signature in group}
    assert reported == signatures(trials), (reported, signatures(trials))
    assert (result.status == VIOLATION) == bool(new_signatures(w, trials))


def rows_tested(w: World, build: str) -> set[str]:
    """A canary has done its job once it is detected, however its run ends."""
    return {Path(t["bundle"]).parent.name for t in w.trials() if t["build"] == build
            and (t["canary"] and t["findings"]
                 or all(reason["status"] == "violation" for reason in t["reasons"]))}


# ---- mishaps lose no finding ----

@law
def a_gate_survives_mishaps(w: World, rng: Random) -> None:
    draw_bugs(w, rng)
    draw_losses(w, rng)
    w.suite(*draw_rows(rng))
    words = rng.choice([ROWS, f"{ROWS} --lanes auto", "gate ./kv"])
    result = with_mishaps(w, rng, words, [*STOPS, "rebuild"], 20)[-1]
    assert_truthful(w, result, w.trials())
    if result.status == PASSED:
        tested = rows_tested(w, w.last("kv/server").read_text())
        assert tested >= {row["scenario"] for row in result.json["rows"]} - {"calibration"}, tested
    elif not w.keys.keys() & {"lost_node", "dead_driver"}:
        assert result.status == VIOLATION


@law
def a_stop_after_any_record_loses_no_finding(w: World, rng: Random) -> None:
    """The bug shows only before the stop, so a row that runs again does not find it."""
    w.suite(scenario("first", "kill"), scenario("second", "pause", "stop"))
    once = [bug(SIGNATURES[0], rng.choice(FAULTS))]
    words, mishap = f"{ROWS} --lanes {rng.randint(1, 2)}", rng.choice(STOPS)
    w.write("kv/known-findings.yaml", [])
    for after in range(1, w.run(words, VIOLATION, bugs=once).writes + 1):
        shutil.rmtree(w.home / "runs")
        earlier = len(w.trials())
        w.run(words, bugs=once, mishap=mishap, after=after)
        if begun := w.paths("runs/gates/*/gate.json"):
            result = w.run(f"gate --resume '{begun[0].parent}' {JSON}", PASSED, VIOLATION)
            assert_truthful(w, result, w.trials()[earlier:])


@law
def a_hunt_and_its_shrinks_survive_mishaps(w: World, rng: Random) -> None:
    draw_bugs(w, rng)
    draw_losses(w, rng)
    result = with_mishaps(w, rng, f"{HUNT} --time 80s", [*STOPS, "rebuild"], 50)[-1]
    assert_truthful(w, result, w.trials())
    for finding in result.json["findings"]:
        manifest = w.load(f"runs/hunts/*/{finding['bundle']}/manifest.json")
        assert {f["signature"] for f in manifest["findings"]} & {*finding["signatures"]}


@law
def state_sweeps_survive_mishaps(w: World, rng: Random) -> None:
    w.keys |= {"lanes": rng.randint(1, 3), "state_bug": SIGNATURES[0]}
    w.write("kv/known-findings.yaml", [])
    result = with_mishaps(w, rng, f"{HUNT} --time 4m", STOPS, 50)[-1]
    assert_truthful(w, result, w.trials())
    assert not w.paths("runs/**/disk.log") and not w.paths("runs/**/shrinks")
    # Without FUSE, nothing is recorded.
    if "--disk-model posix" in result.json["off"]:
        assert [f["of_sweep"] for f in result.json["findings"]] == [True]
        states = result.json["crash_states"]
        assert states["skipped"] == 0 and states["tally"]["tried"] <= states["rounds"] + 1, states


@law
def a_shrink_survives_mishaps(w: World, rng: Random) -> None:
    needs = failing_run(w, rng, 1)
    result = with_mishaps(w, rng, "shrink runs/latest", STOPS, 80)[-1]
    assert result.status == PASSED
    kept, repeats = result.json["needs"], result.json["repeats"]
    # One fault that recurs may stand for several of its kind.
    assert needs in (kept, kept * min(repeats, len(needs))), (kept, repeats)
    assert Path(result.json["failed_bundle"], "manifest.json").exists()
    counted = [a["trial"] for a in w.load("runs/shrinks/*/shrink.json")["answers"] if "trial" in a]
    records = w.last("runs/shrinks/*/ledger.jsonl").read_text().splitlines()
    assert len(counted) == len({*counted}) >= sum(
        '"state":"finished"' in line and line.count("{") == line.count("}") for line in records)
    w.run(result.json["again"].removeprefix("ordeal "), VIOLATION)


@law
def a_pin_keeps_each_violation_and_nothing_else(w: World, rng: Random) -> None:
    failing_run(w, rng, rng.choice([0, 0.3, 1]))
    w.keys["bugs"].append(bug(SIGNATURES[1], probability=0.2))
    words = f"pin '{w.trials()[0]['bundle']}' --output pins --time 40s {JSON}"
    w.run(words, mishap=rng.choice(STOPS), after=rng.randint(1, 8))
    earlier = len(w.trials())
    result = w.run(f"{words} --seed {rng.getrandbits(32)}", PASSED, INSUFFICIENT)
    assert (result.status == PASSED) == (SIGNATURES[0] in signatures(w.trials()[earlier:]))
    assert result.seconds <= 40 + GRACE_S
    kept = [json.loads(path.read_text()) for path in w.paths("pins/*/*/manifest.json")]
    assert all(one["findings"] and one["provider"] == "deterministic" for one in kept)
    assert {f["signature"] for one in kept for f in one["findings"]} \
        == signatures([t for t in w.trials()[1:] if not t["died"]])
    assert not w.paths("pins/.pin-*")
    if result.status == PASSED:
        assert w.last("pins/latest").samefile(w.home / result.json["pinned"])


# ---- a merge decides as one ledger does ----

@law
def merged_parts_equal_the_whole_gate(w: World, rng: Random) -> None:
    draw_bugs(w, rng)
    w.suite(*draw_rows(rng))
    words, count = f"{ROWS} --seed {rng.getrandbits(32)}", rng.randint(1, 3)
    whole = w.run(f"{words} {JSON}")
    parts = [f"part{i}" for i in range(1, count + 1)]
    for i, part in enumerate(parts, 1):
        w.run(f"{words} --part {i}/{count} --output {part}")
    if rng.random() < 0.3:
        parts.append(shutil.copytree(w.home / "part1", w.home / "copy", symlinks=True).name)
    rng.shuffle(parts)
    merged = w.run(f"merge {' '.join(parts)} {JSON}", whole.status)
    assert groups(merged.json) == groups(whole.json)
    assert [r["status"] for r in merged.json["rows"]] == [r["status"] for r in whole.json["rows"]]


@law
def merged_hunts_equal_their_joined_ledgers(w: World, rng: Random) -> None:
    draw_bugs(w, rng, 1)
    hunt = "hunt ./kv --nemesis kill,pause"  # too short for each main kind of a class
    for i in 1, 2:
        w.run(f"{hunt} --time 40s --no-shrink --part {i}/2 --output part{i}")
    merged = w.run(f"merge {rng.choice(['part1 part2', 'part2 part1'])} {JSON}")
    assert_truthful(w, merged, w.trials())
    ledger = w.last("part1/hunts/*/ledger.jsonl")
    w.append(str(ledger), w.last("part2/hunts/*/ledger.jsonl").read_text())
    joined = w.run(f"hunt --resume '{ledger.parent}' --time 1ms --no-shrink {JSON}")
    assert groups(joined.json) == groups(merged.json), (groups(joined.json), groups(merged.json))
    # Only a merge asks each part for a fault of its own.
    assert joined.status == merged.status or merged.json["parts"]["notes"]


@law
def a_merge_has_the_findings_of_a_killed_part(w: World, rng: Random) -> None:
    """A fault after a violation must not make it known."""
    w.keys["bugs"] = [bug(SIGNATURES[0], "kill")]
    w.write("kv/known-findings.yaml",
            [{"signature": SIGNATURES[0], "link": "issue-1", "faults": ["pause"]}])
    w.suite(*(scenario(name, *rng.sample(FAULTS, 3)) for name in "ab"))
    words, writes = rng.choice([(ROWS, 10), (ROWS, 10), (f"{HUNT} --time 40s --no-shrink", 30)])
    w.run(f"{words} --part 1/1 --output part", mishap="kill", after=rng.randint(4, writes))
    merged = w.run(f"merge part {JSON}")
    assert (merged.status == VIOLATION) == bool(new_signatures(w, w.trials()))
    kind = words.split()[0]
    assert merged.status != PASSED or w.load(f"part/{kind}s/*/{kind}.json")["status"] == "passed"


# ---- what must not pass ----

@law
def two_builds_never_pass_in_one_gate(w: World, rng: Random) -> None:
    """The command names the system, or the rows do, or each row configures it in its own way."""
    plain, words = draw_rows(rng), "gate ./rows.yaml"
    own = [row | {"system": {"name": "./kv", "env": {"ROW": row["id"]}}} for row in plain]
    for command, rows in (ROWS, plain), (words, plain), (words, own):
        w.suite(*rows)
        result = w.run(command, PASSED, INSUFFICIENT, mishap="rebuild", after=rng.randint(1, 20))
        if result.status == PASSED:
            assert any(len(rows_tested(w, t["build"])) == len(rows) for t in w.trials())
        w.run(f"gate --resume '{w.last('runs/gates/*')}'", PASSED)
        assert len(rows_tested(w, w.last("kv/server").read_text())) == len(rows)
        w.last("world.yaml.truth").unlink()


@law
def two_builds_never_count_in_one_shrink(w: World, rng: Random) -> None:
    failing_run(w, rng, 1)
    w.run("shrink runs/latest", USAGE, mishap="rebuild", after=rng.randint(15, 30))
    w.run("shrink --resume last", USAGE)
    counted = {a.get("trial") for a in w.load("runs/shrinks/*/shrink.json")["answers"]}
    records = map(json.loads, w.last("runs/shrinks/*/ledger.jsonl").read_text().splitlines())
    bundles = {record.get("bundle") for record in records if record["id"] in counted}
    assert len({t["build"] for t in w.trials() if t["bundle"] in bundles}) == 1


@law
def parts_pass_only_with_one_build_and_one_plan(w: World, rng: Random) -> None:
    """Each part has a checkout of its own."""
    rows, words = draw_rows(rng), rng.choice([ROWS, "gate ./rows.yaml"])
    options = {"nodes": "--nodes 5", "time": "--window 30s"}
    w.suite(*rows)
    w.run(f"{words} --part 1/2", PASSED)
    for change in "nothing", "build", rng.choice(["definition", "faults", *options]):
        w.checkout(change)
        other = [scenario(row["id"], "partition") for row in rows]
        w.suite(*(other if change == "faults" else rows), where=change)
        if change == "build":
            w.rebuild(change)
        if change == "definition":
            w.append(f"{change}/kv/system.yaml", "env: {SYNC: never}\n")
        w.run(f"{words} --part 2/2 {options.get(change, '')}", PASSED, where=change)
        w.run(f"merge runs {change} --output merged",
              PASSED if change == "nothing" else INSUFFICIENT)


@law
def an_older_pass_never_covers_a_newer_failure_to_run(w: World, rng: Random) -> None:
    w.suite(*draw_rows(rng))
    words = rng.choice([ROWS, "gate ./rows.yaml"])
    for i in 1, 2:
        w.run(f"{words} --part {i}/2", PASSED)
    w.rebuild()
    failure: Json = rng.choice([{}, {"lost_node": 1}, {"dead_driver": 1},
                                {"mishap": rng.choice(STOPS), "after": rng.randint(2, 4)}])
    if not failure:
        w.last("kv/server").unlink()
    for i in rng.choice([[1], [2], [1, 2]]):
        w.run(f"{words} --part {i}/2", INFRA, INSUFFICIENT, KILLED, **failure)
    w.run("merge runs --output merged", INFRA, INSUFFICIENT)


@law
def a_passing_gate_drops_no_declared_class(w: World, rng: Random) -> None:
    classes = ["crash", *rng.sample(["pause", "partition", "power", "clock", "network", "disk"], 2),
               *rng.choice([[], [], ["membership"]])]
    system = w.last("kv/system.yaml")
    system.write_text(system.read_text().replace("crash, pause, partition", ", ".join(classes)))
    w.write("ssh.yaml", {"hosts": ["a.invalid", "b.invalid", "c.invalid"]} | rng.choice(
        [{"allow": ["clock"], "data": "directory"},
         {"allow": ["clock", "power"], "power_off": "true", "power_on": "true"}]))
    for provider in "local", "libvirt", "ssh", "kubevirt":
        words = f"gate ./kv --provider {provider}"
        gate = w.run(f"{words} {JSON}", PASSED, INSUFFICIENT)
        cells = gate.json["promises"][0]["cells"]
        held = {name for name in classes if cells[name]["state"] == "proven"}
        assert (gate.status == PASSED) == (held == {*classes}), held
        assert gate.json.get("untestable", {}).keys() == {*classes} - held
        if gate.status != PASSED and provider == "ssh":
            w.run(f"{words} --nemesis {','.join(sorted(held))}", PASSED)
            w.run(f"{words} --part 1/1 --output part", PASSED)
            w.run("merge part --output merged", INSUFFICIENT)


# ---- time ----

@law
def budgets_hold_across_a_resume(w: World, rng: Random) -> None:
    failing_run(w, rng, 0.5)
    budget_s = rng.randint(40, 80)
    words = rng.choice(["gate smoke --system ./kv --budget", f"{HUNT} --time",
                        "shrink runs/latest --time"])
    kind = words.split()[0]
    spent_s = w.run(f"{words} {budget_s}s", mishap="interrupt", after=rng.randint(1, 25)).seconds
    if spent_s < budget_s and w.load(f"runs/{kind}s/*/{kind}.json")["state"] != "finished":
        spent_s += w.run(f"{kind} --resume last").seconds
    assert spent_s <= budget_s + 2 * GRACE_S, spent_s


@law
def shrinks_keep_to_a_quarter_of_a_hunt(w: World, rng: Random) -> None:
    w.keys |= {"lanes": rng.randint(1, 3),
               "bugs": [bug(signature, *rng.sample(FAULTS, i), probability=0.9 - 0.5 * i)
                        for i, signature in enumerate(SIGNATURES[:2])]}
    budget_s = rng.randint(100, 160)
    hunt = w.run(f"{HUNT} --time {budget_s}s {JSON}", mishap="interrupt",
                 after=rng.randint(5, 80)).json
    if hunt["state"] != "finished":
        hunt = w.run(f"hunt --resume last {JSON}").json
    own_ms = sum(json.loads(path.read_text())["spent_ms"]
                 for path in w.paths("runs/hunts/kv-*/finding-*/shrinks/*/shrink.json"))
    assert 0 < max(own_ms, hunt["shrink_ms"]) / 1000 <= budget_s / 4 + GRACE_S, own_ms


def main() -> int:
    first = int(os.environ.get("ORDEAL_SEED", 1))
    count = int(os.environ.get("ORDEAL_TRIALS", 6))
    chosen = [one for one in LAWS if any(name in one.__name__ for name in sys.argv[1:] or [""])]
    failed = not chosen
    for number, one in enumerate(chosen, 1):
        problems: list[str] = []
        for seed in range(first, first + count):
            if problems := attempt(lambda w: one(w, Random(f"{one.__name__} {seed}")), seed):
                problems.append(f"again: ORDEAL_SEED={seed} ORDEAL_TRIALS=1 "
                                f"tests/suites/laws.py {one.__name__}")
                break
        print_point(number, one, problems)
        failed |= bool(problems)
    cpu_s = sum(os.times()[:4])
    print(f"# {World.command_count} commands in {cpu_s:.1f} s of CPU time: "
          f"{60 * World.command_count / cpu_s:.0f} a minute\n1..{len(chosen)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
