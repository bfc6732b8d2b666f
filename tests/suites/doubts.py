#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What follows when a stall of the host excuses a finding, as a TAP test."""
import json
import sys

from simulated import (INFRA, KILLED, PASSED, ROWS, UNKNOWN, VIOLATION, Json, World, bug,
                       run_tests, scenario)

HANG = "availability: no-progress"
HUNT = "hunt ./kv --nemesis crash --lanes 1 --no-shrink"


def pauses(trial: Json) -> int:
    return sum(one["fault"] == "pause" and "injected_ns" in one for one in trial["faults"])


def repeats(w: World) -> list[Json]:
    doubt, *later = (one for one in w.trials()
                     if one["seed"] == next(t for t in w.trials() if "suspects" in t)["seed"])
    assert doubt["status"] == "infra" and not pauses(doubt)
    assert all(pauses(one) == 1 for one in later), later
    return later


def statuses(trials: list[Json]) -> list[str]:
    return [one["status"] for one in trials]


def gate(w: World, status: int, options: str = "", **keys: Json) -> Json:
    w.suite(scenario("first", "kill", window_s=12), scenario("second", "kill"))
    return w.run(f"{ROWS} {options} --format json", status, **keys).json


def test_a_bug_that_needs_the_stall_is_a_violation(w: World) -> None:
    gate(w, VIOLATION, stalled_trials=[1], bugs=[bug(HANG, "pause")])
    assert statuses(repeats(w)) == ["violation"]


def test_its_retest_has_the_stall_too(w: World) -> None:
    gate(w, VIOLATION, stalled_trials=[1], bugs=[bug(HANG, "pause")])
    w.rebuild()
    retest = w.last("runs/gates/*/finding-*.yaml")
    w.run(f"gate '{retest}'", VIOLATION, bugs=[bug(HANG, "pause")])


def test_three_passes_settle_a_doubt_and_leave_a_suspect(w: World) -> None:
    state = gate(w, PASSED, stalled_trials=[1])
    assert statuses(repeats(w)) == ["passed"] * 3
    assert [one["signature"] for one in state["suspects"]] == [f"excused: {HANG}"]


def test_passes_count_anew_after_a_further_doubt(w: World) -> None:
    gate(w, PASSED, stalled_trials=[1, 4])
    assert statuses(repeats(w)) == ["passed", "passed", "infra", *["passed"] * 3]


def test_lucky_repeats_erase_nothing(w: World) -> None:
    state = gate(w, INFRA, stalled_trials=[1, 3, 5], at_risk={"crash": {}, "progress": {}})
    assert statuses(repeats(w)) == ["passed", "infra", "passed", "infra"]
    assert [row["status"] for row in state["rows"]] == ["infra", "passed"]
    assert {one["property"]: one["state"] for one in state["properties"]} == {
        "crash": "held", "progress": "untested"}


def test_passes_do_not_explain_a_daemons_end(w: World) -> None:
    w.keys["at_risk"] = {"crash": {}}
    for key in "stall_ends_daemon", "stall_hides_death":
        state = gate(w, UNKNOWN, f"--output {key}", stalled_trials=[1], **{key: True})
        assert [row["status"] for row in state["rows"]] == ["unknown", "passed"]
        assert [one["state"] for one in state["properties"]] == ["untested"]
        out = w.run(f"{HUNT} --time 10m", UNKNOWN, stalled_trials=[2], **{key: True}).out
        assert "does not explain" in " ".join(out.split()), out


def test_an_end_is_the_hosts_if_the_system_tolerates_no_pause(w: World) -> None:
    w.tolerate("crash")
    gate(w, PASSED, stalled_trials=[1], stall_ends_daemon=True)


def test_an_end_that_the_pause_causes_is_a_violation(w: World) -> None:
    gate(w, VIOLATION, stalled_trials=[1], stall_ends_daemon=True,
         bugs=[bug("unexpected_exit: watchdog", "pause")])


def test_a_doubt_outlasts_the_budget_and_a_resume_settles_it(w: World) -> None:
    w.suite(scenario("only", "kill", window_s=30))
    out = w.run(f"{ROWS} --budget 90s", INFRA, stalled_trials=[1]).out
    assert statuses(repeats(w)) == ["passed"] and "1 of the 3 repeats" in " ".join(out.split()), out
    w.run(f"gate --resume '{w.last('runs/gates/rows-*')}' --budget 10m", PASSED)
    assert statuses(repeats(w)) == ["passed"] * 3


def test_no_mishap_loses_a_doubt(w: World) -> None:
    w.suite(scenario("only", "kill", window_s=12))
    w.keys["bugs"] = [bug(HANG, "pause")]
    for after in range(3, w.run(ROWS, VIOLATION, stalled_trials=[1]).writes):
        output = f"--output runs-{after}"
        before = len(w.trials())
        w.run(f"{ROWS} {output}", KILLED, VIOLATION, stalled_trials=[1], mishap="kill", after=after)
        if any("suspects" in one for one in w.trials()[before:]):
            w.run(f"gate --resume '{w.last(f'runs-{after}/gates/rows-*')}'", VIOLATION)


def test_a_system_that_tolerates_no_pause_gets_none(w: World) -> None:
    w.tolerate("crash")
    gate(w, PASSED, stalled_trials=[1], bugs=[bug(HANG, "pause")])
    assert [one["scenario"] for one in w.trials()].count("first") == 4


def test_a_cell_with_an_undecided_row_has_not_held(w: World) -> None:
    w.suite(*({"scenario": scenario(name, "kill"), "class": "crash"} for name in "ab"))

    def cell(status: int, **keys: Json) -> str:
        state = w.run(f"{ROWS} --lanes 1 --format json", status, **keys).json
        (register,) = (one for one in state["promises"] if one["workload"] == "register")
        return str(register["cells"]["crash"]["why"])

    assert "starved" not in cell(PASSED)
    assert "starved" in cell(INFRA, stalled_trials=[1, 2, 3])


def test_a_hunt_finds_the_bug_that_needs_the_stall(w: World) -> None:
    w.run(f"{HUNT} --time 10m", VIOLATION, stalled_trials=[2], bugs=[bug(HANG, "pause")])
    assert statuses(repeats(w)) == ["violation"]
    w.run(f"run '{w.last('runs/hunts/*/finding-1/*.yaml')}'", VIOLATION,
          bugs=[bug(HANG, "pause")])


def test_a_hunt_passes_only_without_a_doubt(w: World) -> None:
    w.run(f"{HUNT} --time 10m", PASSED, stalled_trials=[2])
    assert statuses(repeats(w)) == ["passed"] * 3
    out = w.run(f"{HUNT} --time 10m", INFRA, stalled_trials=[2, 4, 6]).out
    assert "doubt" in out, out


def test_a_merge_keeps_the_doubts_of_its_parts(w: World) -> None:
    w.suite(scenario("first", "kill"), scenario("second", "kill"))
    for name, command in ("gate", ROWS), ("hunt", f"{HUNT} --time 10m"):
        for stalled, status in ([1], PASSED), ([1, 3, 5], INFRA):
            parts = f"{name}-{status}"
            w.run(f"{command} --seed 7 --part 1/2 --output {parts}/1", stalled_trials=stalled)
            w.run(f"{command} --seed 7 --part 2/2 --output {parts}/2")
            w.run(f"merge {parts} --output merged-{parts}", status)


def test_a_shrink_accepts_the_bundle_of_a_doubt(w: World) -> None:
    w.write("one.yaml", scenario("one", "kill", "partition", window_s=12))
    w.run("run one.yaml", INFRA, stalled_trials=[1])
    report = w.run("shrink --format json", PASSED, bugs=[bug(HANG, "pause")]).json
    assert report["needs"] == ["pause"], json.dumps(report)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
