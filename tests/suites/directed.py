#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs, gates and hunts draw from one table of directed trials, and name what they leave out."""
import json
import sys

import yaml

sys.dont_write_bytecode = True
from record import SYSTEMS  # noqa: E402
from simulated import HERE, PASSED, USAGE, VIOLATION, Json, World, bug, run_tests  # noqa: E402

RICH = {"name": "kv", "client": "false", "capabilities": ["register", "counter"], "ports": [1],
        "status": True, "tolerates": ["crash", "power", "pause", "partition", "address"],
        "remembers": {"for": "24h"}, "value_bytes_max": 1000000, "deletes": True,
        "failover": {"promote": "true", "rejoin": "true"}, "actions": {"compact": "true"},
        "knobs": {"page": [8, 16]}, "changeable": ["page"], "start": "server {page}"}
# What a trial's scenario must contain, whichever command has planned it.
MARKS = {"early-ack": '"early_ack"', "large-values": '"value_bytes": 1000000',
         "knob-change": '"knobs": {}', "knob-values": '"page": 16',
         "stalled-threads": "thread-stall", "long-absence": "long-partition/",
         "aftermath": '"aftermath": "each"', "sequences": '"label": "a-',
         "commit-crash": '"when": "after", "during": "serving"', "idle-restart": "idle-action",
         "burst": '"rate": "burst"', "full-store": '"fill": 100000',
         "moves": "address-change",
         "stale-standby": '"until": {"fault": "crash"}'}


def describe(w: World, system: Json) -> None:
    w.keys["episode_ms"] = 6000
    w.write("kv/system.yaml", system)


def table(w: World) -> set[str]:
    return {row["name"] for row in w.run("list trials --format json", PASSED).json}


def started(w: World) -> list[tuple[str, Json]]:
    """Returns the source and the scenario of each trial of the last gate or hunt."""
    records = map(json.loads, w.last("runs/*/*-*/ledger.jsonl").read_text().splitlines())
    return [(r["source"], r["definition"]) for r in records
            if "definition" in r and r["purpose"] != "calibration"]


def derived(w: World, suite: str) -> Json:
    (w.home / "suite.yaml").unlink(missing_ok=True)
    w.run(f"plan ./kv {suite} --write suite.yaml", PASSED)
    return yaml.safe_load(w.last("suite.yaml").read_text())


def assert_whole_table(w: World, *others: str) -> None:
    trials = started(w)
    assert table(w) - {source for source, _ in trials} == {
        "upgrade", "calls", "long-jobs", "empty-restart", "skewed-leases", "api-restarts", *others}
    for name, mark in MARKS.items():
        assert any(source == name and mark in json.dumps(one) for source, one in trials), name


def test_a_gate_runs_each_trial_or_says_why_not(w: World) -> None:
    describe(w, RICH)
    out = w.run("gate ./kv nightly --time 20s", PASSED, lanes=8).out
    rows = w.load("runs/gates/*-*/gate.json")["rows"]
    assert not any(row["shortened"] for row in rows if row.get("source") == "stalled-threads")
    assert_whole_table(w)
    assert json.dumps(dict(started(w))["knob-values"]).count('"early_ack"') == 1
    assert "the system has no" not in out, out
    assert "not tested: upgrade: the system has no" in w.run("plan ./kv nightly", PASSED).out
    assert "calls | the workload calls no" in w.last("runs/gates/*-*/summary.md").read_text()


def test_a_release_gate_drops_no_trial_silently(w: World) -> None:
    trials = table(w)
    for name, system in SYSTEMS.items():
        describe(w, system)
        suite = derived(w, "release-gate")
        named = {row.get("source") for row in suite["runs"]} | set(suite["not_tested"])
        assert trials <= named, (name, trials - named)


def test_a_hunt_opens_with_each_trial_in_its_default_setting(w: World) -> None:
    describe(w, RICH)
    w.run("hunt ./kv --time 8m", PASSED)
    assert_whole_table(w, "each-action")  # a hunt mixes actions into its other trials
    sources = [source for source, _ in started(w)]
    first = dict(reversed(started(w)))
    assert max(map(sources.index, MARKS)) < min(map(sources.index, ("walk", "recording"))), sources
    cheapest_first = ["early-ack", "commit-crash", "stale-standby"]
    assert sorted(cheapest_first, key=sources.index) == cheapest_first
    for name in *cheapest_first, "large-values", "stalled-threads":
        assert "knobs" not in first[name]["system"], name


def test_a_run_takes_each_listed_name(w: World) -> None:
    describe(w, RICH)
    for row in w.run("list trials ./kv --format json", PASSED).json:
        applies = not row["description"].startswith("does not apply")
        w.run(f"plan ./kv --nemesis {row['name']}", PASSED if applies else USAGE)
    assert "no 'downstream' service" in w.run("plan ./kv --nemesis calls", USAGE).err
    assert "its own faults" in w.run("plan ./kv --nemesis kill,large-values", USAGE).err


def test_an_absent_node_returns_after_the_heavy_load(w: World) -> None:
    describe(w, RICH)
    w.run("gate ./kv nightly --only '*-long-pa*'", PASSED, lanes=8)
    plans = [one["nemesis"]["faults"] for source, one in started(w) if source == "long-absence"]
    assert {faults[0]["fault"] for faults in plans} == {"net-drop", "pause"}, plans
    for absence, heavy, *_ in plans:
        assert heavy["rate"] == "max" and heavy["until"]["event"] == "ok", heavy
        assert absence["until"]["fault"] == heavy["label"] and absence["until"]["after"], absence


def test_a_variant_that_is_ruled_out_is_named(w: World) -> None:
    describe(w, SYSTEMS["locks"])
    assert "'tolerates'" in w.run("plan ./kv --nemesis early-ack-power", USAGE).err
    assert "early-ack-power" in derived(w, "nightly")["not_tested"]


def test_the_manual_describes_each_trial(w: World) -> None:
    page = (HERE / "../../docs/HUNT.md").read_text()
    assert not [name for name in table(w) if f"\n| `{name}` |" not in page]


def test_a_gate_has_each_value_of_many_knobs(w: World) -> None:
    knobs = {f"k{i}": list(range(3 if i else 15)) for i in range(20)}
    start = " ".join(f"{{{name}}}" for name in [*knobs, "lease"])
    describe(w, SYSTEMS["cache"] | {"knobs": knobs | {"lease": [9, 1]}, "timeouts": ["lease"],
                                    "start": f"server {start}"})
    suite = derived(w, "nightly")
    assert {(name, value) for name in knobs for value in knobs[name][1:]} == {
        pair for row in suite["runs"] if row.get("source") == "knob-values"
        for pair in row["scenario"]["system"]["knobs"].items()}
    assert "other values of lease" in suite["not_tested"]
    w.run("gate ./kv nightly --nemesis knob-values", VIOLATION,
          bugs=[bug("linearizable: stale read") | {"settings": {"k7": 1}}])


def test_each_workload_meets_other_knob_values(w: World) -> None:
    describe(w, RICH | {"knobs": {"page": [8, 16, 32]}})
    suite = derived(w, "release-gate")
    assert {"kv-register-knob-values", "kv-counter-knob-values"} <= {
        row["scenario"]["id"] for row in suite["runs"] if row.get("source") == "knob-values"}
    assert "has all variants" in suite["not_tested"]["the rest of knob-values"]


def test_only_finds_rows_that_the_suite_leaves_out(w: World) -> None:
    describe(w, RICH)
    for pattern, ids in {"*-counter-power": ["kv-counter-power"],
                         "kv-*r-pause": ["kv-register-pause", "kv-counter-pause"],
                         "*-@(register-none|counter-none)": ["kv-register-none", "kv-counter-none"],
                         "*-register-burst": ["kv-register-burst"],
                         "*-large-values": ["kv-register-large-values"]}.items():
        gate = w.run(f"gate ./kv ci --only '{pattern}' --format json", PASSED).json
        assert [row["scenario"] for row in gate["rows"]] == ids


def test_a_run_upgrades_as_a_gate_does(w: World) -> None:
    describe(w, SYSTEMS["releases"])
    row = next(row["scenario"] for row in derived(w, "ci")["runs"] if row.get("class") == "upgrade")
    for time in "", "--time 5s":
        plan = w.run(f"plan ./kv --nemesis upgrade {time} --format json", PASSED).json
        assert sorted(f["fault"] for f in plan["faults"]) == sorted(
            f["fault"] for f in row["nemesis"]["faults"])


def test_a_short_run_keeps_its_aimed_kill_or_names_it(w: World) -> None:
    describe(w, SYSTEMS["jobs"])
    plan = w.run("plan ./kv --time 25s", PASSED).out
    assert "kill event for 0.1 s, on call effect" in plan, plan
    assert "downstream-drop-response all" in plan, plan
    assert "too short for" in plan and "calls-pause" in plan, plan
    assert "too short" not in w.run("plan ./kv", PASSED).out
    describe(w, SYSTEMS["application"])
    assert "policy=tear" in w.run("plan ./kv --time 15s", PASSED).out
    describe(w, SYSTEMS["payments"])
    assert "commit-crash" in w.run("plan ./kv --time 10s", PASSED).out
    assert "pause, power-cut" in w.run("plan ./kv --time 6s", PASSED).out


def test_a_default_run_begins_with_a_burst_and_ends_calmly(w: World) -> None:
    for system, time in ("payments", ""), ("payments", "--time 25s"), ("jobs", ""):
        describe(w, SYSTEMS[system])
        lines = [line for line in w.run(f"plan ./kv {time}", PASSED).out.splitlines()
                 if line.startswith(" ")]
        assert "0.0 s  load rate=burst" in lines[0] and " 0.0 s" not in lines[1], lines
        assert "load rate=usual" in lines[-1], lines
        assert time or any("power-cut all policy=drop for 0.1 s" in line for line in lines), lines
    assert all(row["scenario"].get("backpressure") for row in derived(w, "ci")["runs"])
    assert "the burst, the calm end" in w.run("plan ./kv --time 10s", PASSED).out


def test_a_gate_of_bursts_needs_no_fault(w: World) -> None:
    describe(w, RICH)
    w.run("gate ./kv --nemesis burst", PASSED)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
