#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The focused trials of a hunt, and what its optional checks may decide."""
import json
import sys

sys.dont_write_bytecode = True
from simulated import (INSUFFICIENT, PASSED, USAGE, VIOLATION, Json, World, bug,  # noqa: E402
                       run_tests, scenario)

HUNT = "hunt ./kv --no-shrink --format json"


def describe(w: World, **more: Json) -> None:
    w.keys["episode_ms"] = 6000
    w.write("kv/system.yaml", {
        "name": "kv", "client": "false", "capabilities": ["register", "set"], "ports": [1],
        "status": True, "tolerates": ["crash", "power", "pause", "partition"],
        "knobs": {"threads": [1, 4], "page": [8, 16]}, "start": "server {threads} {page}", **more})


def drawn(w: World, text: str) -> list[Json]:
    """Returns the scenarios that contain the text."""
    records = map(json.loads, w.last("runs/hunts/*-*/ledger.jsonl").read_text().splitlines())
    return [r["definition"] for r in records if text in json.dumps(r.get("definition", ""))]


def test_each_sort_comes_early_and_on_one_node(w: World) -> None:
    describe(w, changeable=["threads"], value_bytes_max=300000)
    w.run(f"{HUNT} --time 5m", PASSED)
    default, last = drawn(w, '"early_ack": "fsync"')[:2]
    assert "knobs" not in default["system"] and default["workload"]["name"] == "set"
    assert last["system"]["knobs"] == {"threads": 4, "page": 16}
    assert drawn(w, '"early_ack": "write"')
    walk, large = drawn(w, '"aftermath": "each"')[0], drawn(w, '"value_bytes": 300000')[0]
    change = drawn(w, '"knobs": {}')[0]
    assert [one["nodes"] for one in (default, last, walk, large, change)] == [1] * 5
    assert [f["knobs"] for f in change["nemesis"]["faults"]] == [{"threads": 4}, {}]
    assert drawn(w, '"aftermath": "last"')[0]["nodes"] == 3
    assert {f["fault"] for f in drawn(w, "long-partition")[0]["nemesis"]["faults"]} == {
        "net-drop", "load"}


def test_an_idle_restart_comes_early(w: World) -> None:
    describe(w, deletes=True, actions={"compact": "true"})
    w.run(f"{HUNT} --time 2m", PASSED, lanes=3)
    first = drawn(w, "idle-action-compact")[0]
    assert first["workload"]["clients"] == 1 and first["workload"]["weights"]["delete"] > 0


def test_a_short_hunt_has_time_for_drawn_faults(w: World) -> None:
    describe(w, changeable=["threads"], value_bytes_max=300000)
    hunt = w.run(f"{HUNT} --time 2m", PASSED, lanes=2).json
    assert [one for one in drawn(w, '"net-drop"') if one not in drawn(w, '"episode"')], hunt


def test_a_report_names_the_sorts_that_had_no_trial(w: World) -> None:
    describe(w, changeable=["threads"], value_bytes_max=300000)
    untried = "knobs that change at a restart, the largest values, stalled-threads"
    assert untried in w.run("hunt ./kv --time 1m", INSUFFICIENT, lanes=1).out
    assert all(w.run(f"{HUNT} --time 3m", PASSED, lanes=4).json["focused"].values())


def test_only_what_the_description_allows_is_drawn(w: World) -> None:
    describe(w, tolerates=["crash", "pause"])
    w.run(f"{HUNT} --time 3m", PASSED, failing_sizes=[1])
    assert drawn(w, '"early_ack": "write"') and drawn(w, "long-pause")
    for text in '"nodes": 1', "value_bytes", '"knobs": {}', ': "power-cut', ': "net-drop', "posix":
        assert not drawn(w, text), text


def test_a_scenario_cannot_go_beyond_the_description(w: World) -> None:
    describe(w, changeable=["threads"])
    run = scenario("run", "kill")
    w.write("run.yaml", run | {"workload": {"name": "register", "value_bytes": 100}})
    assert "value_bytes_max" in w.run("run run.yaml", USAGE).err
    for knobs, text in ({"page": 16}, "'page' under 'changeable'"), ({"threads": [4]}, "one value"):
        run["nemesis"]["faults"][0]["knobs"] = knobs
        w.write("run.yaml", run)
        assert text in w.run("run run.yaml", USAGE).err
    describe(w, changeable=["threads"], start="server", install="configure {threads}")
    assert "'threads' is not a knob that 'start'" in w.run("run run.yaml", USAGE).err


def test_optional_checks_only_raise_suspects(w: World) -> None:
    describe(w)
    w.keys["bugs"] = [bug("set-full: lost", "io-error"),
                      bug("set-full: stale", "io-error"),  # a trial raises one suspect
                      bug("availability: no write") | {"without": {"quorum": 0}}]
    hunt = w.run(f"{HUNT} --time 6m --strict --part 1/1", PASSED, lanes=4).json
    assert len(hunt["optional"]) == 4 and "io-error" not in hunt["faults"]
    assert sum(hunt["optional"].values()) < hunt["trial_count"] / 10
    for report in hunt, w.run("merge runs -o merged --format json", PASSED).json:
        assert {one["signature"] for one in report["suspects"] if "bundle" in one} == {
            "with --nemesis disk-errors: set-full: lost",
            "with --liveness quorum: availability: no write"}
    w.run(f"{HUNT} --time 1m --nemesis disk-errors --max-findings 1", VIOLATION)


def test_a_check_of_liveness_excuses_no_wrong_data(w: World) -> None:
    describe(w, tolerates=["partition"])
    hunt = w.run(f"{HUNT} --time 2m", PASSED, lanes=4).json
    assert hunt["optional"]["--liveness quorum"] <= 1 + hunt["trial_count"] / 15
    w.run(f"{HUNT} --time 2m --max-findings 1", VIOLATION,
          bugs=[bug("linearizable: stale read") | {"without": {"quorum": 0}}])


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
