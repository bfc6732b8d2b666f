#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How a derived gate spends its time: shared runs, counts of faults, knobs, the order of rows."""
import json
import re
import sys

sys.dont_write_bytecode = True
from simulated import (INFRA, INSUFFICIENT, KILLED, PASSED, UNKNOWN, VIOLATION,  # noqa: E402
                       Json, World, bug, run_tests)

WORKLOADS = ("register", "set", "counter")
LOST = [bug("set-full: lost", "pause") | {"workload": "set"}]
SMOKE = "gate ./kv smoke --format json"
FIXED_KEYS = "workloads: {set: {params: {keys: 2}}, counter: {params: {keys: 2}}}\n"


def offer_workloads(w: World, promises: str = "promises: [independent_workloads]\n") -> None:
    system = w.last("kv/system.yaml")
    system.write_text(system.read_text().replace("[register]", f"[{', '.join(WORKLOADS)}]")
                      + promises)


def runs_of(w: World, fault_class: str) -> list[set[str]]:
    return [{one["name"] for one in trial["workloads"]} for trial in w.trials()
            if trial["scenario"].endswith(f"-{fault_class}")]


def cells(gate: Json, fault_class: str) -> dict[str, str]:
    return {one["workload"]: one["cells"][fault_class]["state"] for one in gate["promises"]}


def rows(gate: Json) -> dict[str, Json]:
    return {row["scenario"]: row for row in gate["rows"]}


def test_workloads_share_a_run_and_keep_their_rows(w: World) -> None:
    offer_workloads(w)
    gate = w.run(SMOKE, PASSED, at_risk={"stale_read": {}}).json
    assert runs_of(w, "pause") == [{*WORKLOADS}], runs_of(w, "pause")
    assert cells(gate, "pause") == dict.fromkeys(WORKLOADS, "proven")
    junit = w.last("runs/gates/smoke-*/junit.xml").read_text()
    assert all(f"kv-{name}-pause #" in junit for name in WORKLOADS)
    assert len({one["by_class"]["pause"] for one in gate["properties"]}) == 1, gate["properties"]
    w.run(f"{SMOKE} --only kv-set-pause", PASSED)
    assert runs_of(w, "pause")[1:] == [{"set"}]


def test_canaries_share_a_run_and_each_must_notice(w: World) -> None:
    offer_workloads(w)
    w.run(f"{SMOKE} --only '*-canary'", PASSED)
    assert runs_of(w, "canary") == [{*WORKLOADS}]
    w.run(f"{SMOKE} --only '*-canary'", idle_workload="set")
    assert runs_of(w, "canary")[1:3] == [{*WORKLOADS}, {"set"}]


def test_many_workloads_divide_the_load_of_one_run(w: World) -> None:
    names = [*WORKLOADS, "kv", "append", "rw", "queue", "log", "lock", "lease"]
    offer_workloads(w)
    system = w.last("kv/system.yaml")
    system.write_text(system.read_text().replace(", ".join(WORKLOADS), ", ".join(names)))
    gate = w.run(f"{SMOKE} --only '*-pause'", PASSED).json
    assert sorted(runs_of(w, "pause"), key=len) == [{"lock", "lease"}, {*names[:8]}]
    (run,) = (one for one in w.trials() if len(one["workloads"]) == 8)
    scenario = w.load(f"runs/{run['scenario']}/*/scenario.yaml")
    loads = [scenario["workload"], *scenario["more_workloads"]]
    assert sum(one["clients"] for one in loads) <= 48
    assert sum(one["rate"] for one in loads) <= gate["calibration"]["throughput"] / 3
    assert rows(gate)["kv-set-pause"]["definition"]["workload"]["rate"] > loads[0]["rate"]


def test_machines_share_runs_and_end_them_on_evidence(w: World) -> None:
    offer_workloads(w)
    w.tolerate("pause, power")
    gate = w.run("gate ./kv nightly --provider libvirt --format json", PASSED, boot_ms=9000).json
    assert runs_of(w, "pause") == runs_of(w, "power") == [{*WORKLOADS}]
    assert [rows(gate)[f"kv-set-{name}"]["definition"].get("paced") for name in (
        "pause", "power")] == [True, None]


def test_lanes_share_the_episodes_of_a_walk(w: World) -> None:
    w.keys |= {"episode_ms": 1000}
    w.run("gate ./kv release-gate --only kv-register-crash-points", PASSED)
    parts = [[*one["episodes"]] for one in w.trials() if one["scenario"].endswith("crash-points")]
    names = [name for part in parts for name in part]
    assert len(parts) == 6 and all(parts) and len(names) == len({*names}), parts
    assert {"restart", "election", "handover", "roll-over/1000"} < {*names}, names


def test_a_walk_has_all_workloads_that_can_share_it_and_small_knobs(w: World) -> None:
    offer_workloads(w)
    w.append("kv/system.yaml", "knobs: {snapshot: [1000000, 50]}\n")
    w.keys |= {"episode_ms": 1000}
    w.run("gate ./kv --only '*-short-walk'", PASSED)
    assert runs_of(w, "short-walk") == [{*WORKLOADS}]
    w.run("gate ./kv release-gate --only '*-crash-points'", PASSED)
    assert runs_of(w, "crash-points") == [{*WORKLOADS}] * 6
    values = {name: one["knobs"]["snapshot"][0] for one in w.trials() for name in one["episodes"]}
    assert values["roll-over/1000"] == 50 and 1000000 in values.values(), values


def test_with_keys_of_the_user_and_no_promise_each_runs_alone(w: World) -> None:
    offer_workloads(w, FIXED_KEYS)
    w.run(SMOKE, PASSED)
    assert [len(one) for one in runs_of(w, "pause")] == [1, 1, 1]


def test_a_limit_for_outages_is_held_against_each_workload(w: World) -> None:
    offer_workloads(w, "promises: [independent_workloads]\nmax_outage: 20s\n")
    gate = w.run(SMOKE, PASSED).json
    assert [len(one) for one in runs_of(w, "pause")] == [1, 1, 1]
    assert not any("paced" in row["definition"] for row in gate["rows"])


def test_a_finding_belongs_to_the_workload_that_failed(w: World) -> None:
    offer_workloads(w)
    gate = w.run(f"{SMOKE} --only '*-pause'", VIOLATION, bugs=LOST).json
    assert {name: row["status"] for name, row in rows(gate).items()} == {
        "kv-register-pause": "passed", "kv-set-pause": "violation", "kv-counter-pause": "passed"}
    (stored,) = w.paths("runs/findings/files/*.yaml")
    text = stored.read_text()
    stored = json.loads(text)  # the bug may need the load of the others
    assert (stored["id"], stored["workload"]["name"]) == ("kv-set-pause", "set"), text
    assert len(stored["more_workloads"]) == len(WORKLOADS) - 1, text


def test_a_finding_of_all_workloads_counts_their_run_once(w: World) -> None:
    offer_workloads(w)
    bugs = [bug("availability: no-recovery", "pause") | {
        "all_workloads": True, "scenario": "kv-register-pause"}]
    gate = w.run(f"{SMOKE} --only '*-pause'", VIOLATION, bugs=bugs).json
    (finding,) = gate["findings"]
    assert (finding["runs"], len(finding["rows"])) == (1, len(WORKLOADS)), finding


def test_a_broken_workload_leaves_the_others_their_verdict(w: World) -> None:
    offer_workloads(w)
    gate = w.run(f"{SMOKE} --only '*-pause'", INFRA, broken_workload="set").json
    assert {name: row["status"] for name, row in rows(gate).items()} == {
        "kv-register-pause": "passed", "kv-set-pause": "infra", "kv-counter-pause": "passed"}


def test_an_undecided_workload_leaves_the_others_their_verdict(w: World) -> None:
    offer_workloads(w)
    w.write("kv/known-findings.yaml", [{"signature": LOST[0]["signature"], "link": "x"}])
    before = 0
    for undecided, bugs in ("register", []), ("counter", []), ("counter", LOST):
        gate = w.run(f"{SMOKE} --only '*-pause'", UNKNOWN, undecided_workload=undecided,
                     bugs=bugs).json
        assert {row["workload"]: row["status"] for row in gate["rows"]} == {
            name: "unknown" if name == undecided else "passed" for name in WORKLOADS}
        runs = runs_of(w, "pause")
        assert runs[before:] in ([{*WORKLOADS}], [{*WORKLOADS}, {undecided}]), runs
        before = len(runs)


def test_no_workload_passes_on_the_evidence_of_others(w: World) -> None:
    offer_workloads(w)
    for idle in ("register", "set"):
        gate = w.run(f"{SMOKE} --only '*-pause'", INSUFFICIENT, idle_workload=idle).json
        assert {row["workload"]: row["status"] for row in gate["rows"]} == {
            name: "insufficient" if name == idle else "passed" for name in WORKLOADS}
        assert cells(gate, "pause")[idle] == "untested"


def test_a_share_without_a_verdict_is_not_called_interrupted(w: World) -> None:
    offer_workloads(w)
    err = w.run(f"{SMOKE} --only '*-pause'", INSUFFICIENT, idle_workload="set").err
    assert "kv-set-pause: insufficient: its shared run" in err and "interrupted" not in err, err


def test_a_cell_counts_only_the_rows_that_hold_it(w: World) -> None:
    out = w.run("gate ./kv nightly --only '*-@(canary|pause|stalled-threads)'",
                harmless_faults=["thread-stall", "kill"]).out
    head, line = (re.split(r"  +", one) for one in out.splitlines()
                  if one.startswith(("PROMISE", "register ")))
    assert line[head.index("pause")] == "held 1", out


def test_a_doubt_in_a_shared_run_is_repeated_with_all_its_workloads(w: World) -> None:
    offer_workloads(w)
    gate = w.run(f"{SMOKE} --only '*-crash' --lanes 1", PASSED, stalled_trials=[1]).json
    assert {row["status"] for row in gate["rows"]} == {"passed"}
    assert runs_of(w, "crash").count({*WORKLOADS}) == 1 + 3, runs_of(w, "crash")
    w.run(f"{SMOKE} --only '*-crash' --lanes 1", VIOLATION, stalled_trials=[1],
          bugs=[bug("availability: no-progress", "stop", "pause") | {"workload": "set"}])


def test_each_part_counts_the_runs_that_it_has(w: World) -> None:
    offer_workloads(w)
    for part in (1, 2, 3):
        before = len(w.trials()) if part > 1 else 0
        said = w.run(f"gate ./kv smoke --part {part}/3", PASSED).err
        assert f"{len(w.trials()) - before - 1} runs over" in said, said


def test_no_kill_loses_a_share(w: World) -> None:
    offer_workloads(w)
    words = "gate ./kv smoke --only '*-pause'"
    for after in range(1, w.run(words, VIOLATION, bugs=LOST).writes + 1):
        if w.run(f"{words} --output {after}", VIOLATION, KILLED, bugs=LOST, mishap="kill",
                 after=after).status == KILLED and w.paths(f"{after}/gates/*/gate.json"):
            gate = w.run(f"gate --resume {w.last(f'{after}/gates/smoke-*')} --output {after} "
                         "--format json", VIOLATION, bugs=LOST).json
            assert {row["workload"]: row["status"] for row in gate["rows"]} == {
                "register": "passed", "set": "violation", "counter": "passed"}


def test_a_release_has_counts_a_soak_and_both_values_of_knobs(w: World) -> None:
    w.append("kv/system.yaml", "knobs: {snapshot: [1000, 10, 5000]}\n")
    gate = w.run("gate ./kv release-gate --format json", PASSED).json
    found = {name: (row["definition"].get("paced", False), row["window_ns"] >= 600e9,
                    row["definition"].get("system")) for name, row in rows(gate).items()}
    assert found["kv-register-small-knobs-crash"] == (True, False, {"knobs": {"snapshot": 10}})
    assert found["kv-register-crash"] == found["kv-register-pause"] == (True, False, None)
    assert found["kv-register-soak"] == (False, True, None)
    trials = {one["scenario"]: one for one in w.trials()}
    small, usual = trials["kv-register-small-knobs-crash"], trials["kv-register-crash"]
    assert len(small["faults"]) == len(usual["faults"]) >= 5 * 5
    assert [one["knobs"]["snapshot"][0] for one in (small, usual)] == [10, 1000]


def test_an_explicit_window_is_not_paced(w: World) -> None:
    gate = w.run("gate ./kv nightly --only '*-pause' --window 3m --format json", PASSED).json
    (row,) = gate["rows"]
    assert row["window_ns"] == 180e9 and "paced" not in row["definition"]


def test_a_row_ends_at_its_violation_unless_findings_are_known(w: World) -> None:
    words = "gate ./kv release-gate --only '*-pause' --format json"
    bugs = [bug("linearizable: stale read", "pause")]
    w.run(words, VIOLATION, bugs=bugs)
    assert len(w.trials()[-1]["faults"]) == 1
    w.write("kv/known-findings.yaml", [{"signature": bugs[0]["signature"], "link": "x"}])
    w.run(f"gate --resume {w.last('runs/gates/release-gate-*')}", PASSED, bugs=bugs)
    assert len(w.trials()[-1]["faults"]) >= 30


def test_ci_has_short_sequences_and_a_walk_that_a_budget_may_drop(w: World) -> None:
    assert "late-acknowledgements" not in w.run("plan ./kv ci", PASSED).out
    w.tolerate("crash, partition, pause, power, clock, network")
    bugs = [bug("linearizable: stale read") | {"scenario": "kv-register-deposed-primary-clock"}]
    whole = w.run("gate ./kv ci --lanes 1 --only '!(*-after-timers)' --output whole", VIOLATION,
                  bugs=bugs).seconds
    gate = w.run(f"gate ./kv ci --lanes 1 --budget {whole * 0.85:.0f}s --format json", PASSED).json
    assert {row.get("source") for row in gate["rows"] if row["state"] == "skipped"} == {
        "sequences", "short-walk", "after-timers"}


def test_a_plan_estimates_the_lanes_that_a_gate_chooses(w: World) -> None:
    assert "A gate chooses its lanes" in w.run("plan ./kv nightly", PASSED).out
    for option in "--lanes 2", "--provider kubevirt":
        assert "chooses its lanes" not in w.run(f"plan ./kv nightly {option}", PASSED).out


def test_a_plan_counts_the_retests_of_open_findings(w: World) -> None:
    assert "Retests" not in w.run("plan ./kv nightly", PASSED).out
    w.run("gate ./kv --only '*-pause'", VIOLATION, bugs=[bug("linearizable: stale read", "pause")])
    assert "Retests of open findings add up to 1" in w.run("plan ./kv nightly", PASSED).out
    assert "Retests" not in w.run("plan ./kv ci", PASSED).out


def test_retests_follow_the_rows_of_a_resumed_gate_and_get_a_third_of_its_runs(w: World) -> None:
    offer_workloads(w)
    w.tolerate("crash, partition, pause, power")
    words = "gate ./kv release-gate --lanes 1"
    writes = w.run(f"{words} --output whole", PASSED).writes
    w.run(words, VIOLATION, bugs=LOST, mishap="interrupt", after=writes // 2)
    before = len(w.trials())
    gate = w.last("runs/gates/release-gate-*")
    state = w.run(f"gate --resume {gate} --format json", VIOLATION).json
    records = [json.loads(line) for line in (gate / "ledger.jsonl").read_text().splitlines()]
    started = [one for one in records if one["state"] == "started"][before - len(w.trials()):]
    assert started[0]["purpose"] == "row" and started[-1]["purpose"] == "retest"
    runs = {row.get("group") or -row["number"]: row["window_ns"] for row in state["rows"]}
    retests = [one["ended_ns"] - one["started_ns"] for one in records
               if (one["purpose"], one["state"]) == ("retest", "finished")]
    assert 0 < sum(retests) <= sum(runs.values()) / 3, (sum(retests), sum(runs.values()))


def test_long_rows_do_not_start_last(w: World) -> None:
    def seconds(lanes: int) -> float:
        return w.run(f"gate ./kv release-gate --lanes {lanes} --output {lanes}", PASSED).seconds

    alone, parallel = seconds(1), seconds(2)
    longest = max(row["window_ns"] for row in w.load("1/gates/*/gate.json")["rows"]) / 1e9
    assert parallel < 1.05 * max(alone / 2, longest), (alone, parallel, longest)


def test_the_soak_starts_after_the_classes_and_before_rows_that_end_early(w: World) -> None:
    offer_workloads(w)
    w.run("gate ./kv release-gate --lanes 2", PASSED)
    started = [trial["scenario"].removeprefix("kv-register-") for trial in w.trials()]
    assert started.index("pause") < started.index("soak") < started.index("crash-points"), started


def test_short_nights_take_turns_through_the_directed_rows(w: World) -> None:
    offer_workloads(w, FIXED_KEYS)
    missing: set[str] | None = None
    for _ in range(4):
        gate = w.run("gate ./kv nightly --budget 17m --lanes 1 --format json", PASSED).json
        left_out = {name for name, row in rows(gate).items() if row["state"] == "skipped"}
        assert left_out
        missing = left_out if missing is None else missing & left_out
    assert not missing, json.dumps(sorted(missing))


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
