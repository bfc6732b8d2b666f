#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""cases.py [NAME...]: single situations of gates, hunts, shrinks and pins, under simulation."""
import re
import shutil
import sys
from typing import Callable

sys.dont_write_bytecode = True
from simulated import (HERE, INFRA, INSUFFICIENT, KILLED, PASSED, ROWS, UNKNOWN,  # noqa: E402
                       USAGE, VIOLATION, Json, Result, World, attempt, bug, git, print_point,
                       scenario)
sys.path.insert(0, str(HERE / "../lib"))
import host  # noqa: E402

Case = Callable[[World], None]
CASES: list[Case] = []
STALE, LOST = "linearizable: stale read", "set-full: lost"


def case(function: Case) -> Case:
    CASES.append(function)
    return function


def row(fault_class: str, *faults: str, window_s: int = 6) -> Json:
    return {"class": fault_class, "min_window": f"{window_s}s",
            "scenario": scenario(fault_class, *faults, window_s=window_s)}


def assert_has(text: str, pattern: str) -> None:
    assert re.search(pattern, text, re.MULTILINE), f"no '{pattern}' in: {text[-1500:]}"


def untested(result: Result) -> str:
    return "\n".join(re.findall("^not tested: (.*)", result.out, re.M))


def failing_run(w: World) -> None:
    w.keys["bugs"] = [bug(STALE, "kill")]
    w.write("run.yaml", scenario("failing", "pause", "kill", "pause"))
    w.run("run run.yaml --clients 1", VIOLATION)


# ---- gates ----

@case
def a_large_gate_saves_seldom_and_loses_nothing(w: World) -> None:
    w.suite(*(scenario(f"row-{i}", window_s=1) for i in range(2)))
    w.run("gate ./rows.yaml --repeat 200 --lanes 4", KILLED, mishap="kill", after=200)
    saved = [one["state"] for one in w.load("runs/gates/*/gate.json")["rows"]]
    assert 0 < saved.count("done") < len(w.trials()) - 4, "it has saved each pass at once"
    rows = w.run("gate --resume last --lanes 4 --format json", PASSED).json["rows"]
    assert [len(one["attempts"]) for one in rows] == [1] * 400
    assert len(w.trials()) == 400


@case
def a_known_finding_does_not_excuse_a_gate_without_a_row(w: World) -> None:
    w.write("kv/known-findings.yaml", [{"signature": STALE, "link": "issue-1"}])
    result = w.run("gate ./kv --budget 1s", INSUFFICIENT, bugs=[bug(STALE)])
    assert_has(untested(result), "crash.*: the budget was too short")


@case
def a_budget_must_not_leave_out_a_class(w: World) -> None:
    w.suite(row("crash", "kill"), row("pause", "pause", window_s=3600))
    assert_has(untested(w.run(f"{ROWS} --budget 5m", INSUFFICIENT)), "^pause: the budget")


@case
def a_budget_must_not_leave_out_all_faults(w: World) -> None:
    w.suite(row("none"), row("crash", "kill", window_s=3600))
    assert_has(untested(w.run(f"{ROWS} --budget 5m", INSUFFICIENT)), "^crash: the budget")
    assert_has(w.last("runs/gates/*/junit.xml").read_text(),
               '(?s)<error message="insufficient: .*not tested: no fault was tested')


@case
def control_rows_ask_for_no_fault(w: World) -> None:
    w.suite(scenario("calm") | {"nemesis": "control"})
    w.run(ROWS, PASSED)


@case
def a_short_row_names_the_fault_that_it_never_had(w: World) -> None:
    assert "long enough to inject" not in w.run("gate ./kv --only *-crash", PASSED).out
    path = w.last("kv/system.yaml")
    path.write_text(path.read_text().replace("[crash,", "[network, crash,"))
    assert_has(w.run("gate ./kv --only *-network", PASSED).out,
               "^not tested: .*net-loss.*long enough to inject")


@case
def a_system_must_fail_over_unless_it_says_otherwise(w: World) -> None:
    w.keys["failover_ms"] = 0
    assert_has(untested(w.run("gate ./kv", INSUFFICIENT)), "never failed over")
    assert_has(w.last("runs/gates/*/summary.md").read_text(), "never failed over")
    assert w.load("runs/gates/*/gate.json")["promises"][0]["cells"]["pause"]["state"] == "untested"
    w.append("kv/system.yaml", "failover: false\n")
    w.run("gate ./kv", PASSED)


@case
def a_failover_that_is_impossible_at_first_is_measured_later(w: World) -> None:
    gate = w.run("gate ./kv --format json", PASSED, failover_from_ms=10000).json
    assert gate["calibration"]["failover_ns"] > 0


@case
def a_fault_must_hit_the_primary(w: World) -> None:
    result = w.run("gate ./kv", INSUFFICIENT, names_primary=False)
    assert_has(untested(result), "no fault hit a primary")


@case
def a_finished_gate_tests_a_new_build_again(w: World) -> None:
    w.suite(*(scenario(name, "kill") | {"system": {"name": "./kv", "env": {"ROW": name}}}
              for name in "ab"))
    for words in ROWS, "gate ./rows.yaml":
        w.run(words, PASSED)
        resume = f"gate --resume '{w.last('runs/gates/*')}'"
        w.run(resume, PASSED, bugs=[bug(LOST)])  # it runs nothing
        away = w.last("kv/server").rename(w.home / "away")
        assert_has(w.run(resume, INSUFFICIENT).out, "cannot tell whether.*server")
        away.rename(w.home / "kv/server")
        w.rebuild()
        w.run(resume, VIOLATION, bugs=[bug(LOST)])


@case
def a_violation_outlives_its_gate_and_its_bundle(w: World) -> None:
    w.suite(scenario("only"))
    for after in range(1, 20):
        w.run(ROWS, KILLED, bugs=[bug(STALE)], mishap="kill", after=after)
        if w.trials():
            break
    shutil.rmtree(w.home / "runs/only")
    w.run("gate --resume last", VIOLATION)


@case
def a_nightly_fails_with_the_finding_of_its_hunt(w: World) -> None:
    """Only a hunt's trials show the bug. The name of the output is no pattern."""
    w.keys["bugs"] = [bug(STALE) | {"scenario": "trial"}]
    result = w.run("gate nightly --system ./kv --time 10s --budget 10m --output job[1]", VIOLATION)
    assert_has(result.out, "^hunt  .*finding.*stale read")
    gate = w.load("job*/gates/*/gate.json")
    assert "violation" not in [one.get("status") for one in gate["rows"]]
    assert gate["state"] == "finished"
    assert gate["hunt"]["status"] == "violation" and gate["hunt"]["done"]
    assert_has(w.last("job*/gates/*/junit.xml").read_text(),
               r'name="hunt".*\s*<failure message="([^"]+)">\1</failure>')


@case
def a_scenario_may_describe_a_system_without_a_client_program(w: World) -> None:
    system = {"name": "mine", "start": "exec sleep 60", "ports": [7000]}
    ways: Json = {"register": {"protocol": "redis", "capabilities": ["register"]},
                  "suite": {"workloads": {"suite": {"command": "true"}}}}
    for workload, keys in ways.items():
        w.write("run.yaml", scenario("inline") | {"system": system | keys, "workload": workload})
        w.run("run run.yaml", PASSED)


# ---- promises ----

def at_risk(w: World, **properties: Json) -> None:
    w.keys["at_risk"] = {"stale_read": {}} | properties


def tolerate_power_cuts(w: World) -> None:
    path = w.last("kv/system.yaml")
    path.write_text(path.read_text().replace("[crash,", "[power, crash,"))


def attempts(gate: Json) -> Json:
    return {row["class"]: len(row["attempts"]) for row in gate["rows"]
            if len(row["attempts"]) > 1}


@case
def some_row_must_be_able_to_show_a_duplicate(w: World) -> None:
    at_risk(w, duplicate_execution={"scenario": "*-canary"})
    result = w.run("gate ./kv", INSUFFICIENT)
    assert "duplicate_execution: as simulated" in untested(result)
    assert "held 1" not in result.out
    for pattern, status in ("none", INSUFFICIENT), ("*-pause", PASSED):
        at_risk(w, duplicate_execution={"scenario": pattern})
        for i in 1, 2:
            w.run(f"gate ./kv --part {i}/2 -o parts{status}", PASSED)
        w.run(f"merge parts{status}", status)
    w.suite(scenario("written"))
    assert_has(w.run(ROWS, PASSED).out, "^not tested: duplicate_execution: as simulated")
    at_risk(w, duplicate_execution={"scenario": "none"}, own_checker={})
    w.run("gate ./kv", PASSED)


@case
def a_row_that_missed_its_trigger_runs_once_more(w: World) -> None:
    tolerate_power_cuts(w)
    for window_s, again in (1, {}), (13, {"power": 2}), (999, {"power": 2}):
        needs = {"scenario": "*early-ack*", "window_s": window_s}
        at_risk(w, durability={"triggers": {"held-fsync": needs}})
        gate = w.run("gate ./kv --format json", PASSED).json
        assert attempts(gate) == again
        assert (gate["properties"][1]["triggers"][0]["count"] > 0) == (window_s < 999)
    for i in 1, 2:
        w.run(f"gate ./kv --part {i}/2 -o parts", PASSED)
    merged = w.run("merge parts --format json", PASSED).json
    assert {row["state"] for row in merged["rows"]} == {"done"}


@case
def a_row_stays_passed_if_the_budget_has_no_time_to_repeat_it(w: World) -> None:
    tolerate_power_cuts(w)
    needs = {"scenario": "*early-ack*", "window_s": 999}
    at_risk(w, durability={"triggers": {"held-fsync": needs}})
    for seconds in range(80, 200, 20):
        gate = w.run(f"gate ./kv --budget {seconds}s --format json", lanes=1).json
        whole = all(row["attempts"] or row.get("source") for row in gate["rows"])
        assert gate["status"] == ("passed" if whole else "insufficient"), seconds
        assert gate["state"] == "finished", [(r["scenario"], r["state"]) for r in gate["rows"]]


@case
def reports_name_the_version_of_ordeal(w: World) -> None:
    version = w.run("gate ./kv --format json", PASSED).json["ordeal"]
    w.run("hunt ./kv --time 1m", PASSED)
    for report in "gates/*/report.html", "gates/*/summary.md", "hunts/*/report.html":
        assert f"Ordeal {version}" in w.last(f"runs/{report}").read_text(), report


@case
def the_summary_names_the_commit_under_test(w: World) -> None:
    git(w, "init")
    git(w, "add", "kv/system.yaml")
    git(w, "commit", "-m", "Add <b>kv")
    w.append("kv/system.yaml", "# changed\n")
    w.run("gate ./kv", PASSED)
    assert (f"`{git(w, 'rev-parse', 'HEAD')[:12]}` Add &lt;b>kv **(with uncommitted changes)**"
            in w.last("runs/gates/*/summary.md").read_text())


@case
def a_row_goes_on_until_it_has_its_evidence(w: World) -> None:
    tolerate_power_cuts(w)
    at_risk(w, durability={"all": True})
    gate = w.run("gate ./kv --format json", PASSED).json
    assert attempts(gate) == {}
    assert gate["properties"][1]["by_class"]["power"] > 0
    window_s = next(r["window_ns"] for r in gate["rows"] if r.get("class") == "power") // 10**9
    at_risk(w, durability={"all": True, "window_s": window_s + 1})
    assert attempts(w.run("gate ./kv --format json", PASSED).json) == {"power": 2}
    at_risk(w, durability={"all": True, "scenario": "*-crash"})
    gate = w.run("gate ./kv --format json", INSUFFICIENT).json
    assert attempts(gate) == {"power": 3}
    assert gate["promises"][0]["cells"]["power"]["state"] == "untested"
    w.run("gate ./kv --only '*-power'", INSUFFICIENT)
    w.run("gate ./kv --nemesis crash,pause", PASSED)
    at_risk(w, progress={"scenario": "none"})
    assert attempts(w.run("gate ./kv --lanes 1 --format json", INSUFFICIENT).json) == {"crash": 3}


@case
def a_written_suite_must_put_its_promises_at_risk(w: World) -> None:
    w.suite(scenario("written", window_s=6))
    at_risk(w, compare_and_set={"window_s": 7})
    assert_has(w.run(ROWS, PASSED).out, r"^held +stale_read \(2\), compare_and_set \(1\)$")
    at_risk(w, compare_and_set={"scenario": "none"})
    assert_has(untested(w.run(ROWS, INSUFFICIENT)), "^compare_and_set")


@case
def a_gate_says_what_its_known_findings_leave_untested(w: World) -> None:
    at_risk(w, lost_write={})
    w.write("kv/known-findings.yaml", [{"signature": STALE, "link": "issue-1"}])
    out = w.run("gate ./kv", PASSED, bugs=[bug(STALE, "pause")]).out
    assert_has(out, r"^held +lost_write \(\d+\)$")
    assert_has(out, "^not tested: stale_read, lost_write: a known finding .* pause")


@case
def a_red_gate_keeps_the_evidence_of_its_failed_rows(w: World) -> None:
    at_risk(w, durability={"all": True})
    gate = w.run("gate ./kv --only '*r-@(crash|pause)' --format json", VIOLATION,
                 bugs=[bug(STALE, "kill")]).json
    stale, durability = gate["properties"]
    assert stale["state"] == "violated" and stale["by_class"]["crash"] > 0
    assert durability["reason"] == "another failure left it undecided"


@case
def wrong_data_withdraws_the_claims_that_it_left_undecided(w: World) -> None:
    at_risk(w, durability={})
    gate = w.run("gate ./kv --only '*r-@(crash|pause)' --format json", VIOLATION,
                 bugs=[bug(STALE, "kill")]).json
    assert [one["state"] for one in gate["properties"]] == ["violated", "untested"]


@case
def each_workload_has_its_own_aimed_rows_and_claims(w: World) -> None:
    path = w.last("kv/system.yaml")
    text = path.read_text() + "remembers: {for: 1h, functions: [write, counter.add]}\n"
    text += "workloads: {counter: {params: {keys: 2}}, set: {params: {keys: 2}}}\n"  # none share
    for order in "register, set, counter", "counter, set, register":
        path.write_text(text.replace("[register]", f"[{order}]"))
        gate = w.run("gate ./kv --nemesis crash --format json", PASSED).json
        rows = " ".join(row["scenario"] for row in gate["rows"])
        assert re.findall(r"kv-(\w+)-commit-crash", rows) == ["register", "counter"]
        assert re.findall(r"kv-(\w+)-early-ack-crash", rows) == ["register", "set", "counter"]
    at_risk(w, duplicate_execution={"scenario": "kv-register-*"})
    out = w.run("gate ./kv --nemesis combined", PASSED).out
    assert_has(out, r"^held +register: stale_read \(\d+\), duplicate_execution \(\d+\)$")
    assert_has(out, r"^held +counter: stale_read \(\d+\)$")
    assert_has(out, r"^not tested: duplicate_execution \(set, counter\): ")


@case
def a_hunt_must_put_durability_at_risk(w: World) -> None:
    tolerate_power_cuts(w)
    for needs, status in ({"all": True}, PASSED), ({"scenario": "none"}, INSUFFICIENT):
        at_risk(w, durability=needs)
        for seed in range(5):
            w.run(f"hunt ./kv --time 40s --seed {seed}", status)
        parts = [w.run(f"hunt ./kv --time 1m --part {i}/2 -o parts{status} --format json",
                       PASSED).json for i in (1, 2)]
        merged = w.run(f"merge parts{status} --format json", status).json
        assert merged["properties"][0]["opportunities"] == sum(
            part["properties"][0]["opportunities"] for part in parts)


# ---- hunts ----

@case
def a_hunt_fails_once_its_finding_is_no_longer_known(w: World) -> None:
    entry = {"signature": STALE, "link": "issue-1"}
    w.write("kv/known-findings.yaml", [entry])
    result = w.run("hunt ./kv --nemesis none --time 25s", PASSED, bugs=[bug(STALE)])
    assert_has(result.out, "^  known +issue-1$")
    assert w.load("runs/hunts/*/finding-1/2*/manifest.json")["status"] == "violation"
    resume = f"hunt --resume '{w.last('runs/hunts/kv-*')}'"
    w.write("kv/known-findings.yaml", [])
    w.run(resume, VIOLATION)
    w.write("kv/known-findings.yaml", [entry | {"expires": "2020-01-31"}])
    assert_has(w.run(resume, VIOLATION).out, "^  expired +2020-01-31$")


@case
def two_bugs_are_two_findings_and_each_is_shrunk_and_pinned(w: World) -> None:
    w.keys |= {"lanes": 4, "bugs": [bug(STALE, "kill"), bug(LOST, "pause")]}
    hunt = w.run("hunt ./kv --time 30m --nemesis crash,pause --max-findings 2 --pin --format json",
                 VIOLATION).json
    assert sorted((f["needs"], f["signatures"], f["pinned"]) for f in hunt["findings"]) \
        == [(["kill"], [STALE], True), (["pause"], [LOST], True)], hunt["findings"]
    for name in "finding-1", "finding-2":
        finding = w.last(f"runs/hunts/*/{name}")
        assert_has(w.run(f"pin '{finding}'", PASSED).err, "pinned already")
        assert w.last("runs/latest").samefile(finding / "pinned")


@case
def shrinks_get_the_time_that_a_stopped_search_leaves(w: World) -> None:
    w.keys |= {"lanes": 2, "bugs": [bug(STALE, "kill"), bug(LOST, "pause")]}
    hunt = w.run("hunt ./kv --time 7m --nemesis crash,pause --strategy swarm --max-findings 2 "
                 "--format json", VIOLATION).json
    assert len(w.paths("runs/hunts/kv-*/finding-*/shrinks/*/shrunk.yaml")) == 2, hunt["findings"]


@case
def one_lane_sweeps_an_episode_before_it_searches_on(w: World) -> None:
    report = w.run("hunt ./kv --nemesis crash,pause --time 2m --format json", lanes=1,
                   state_bug=STALE).json
    assert [finding["of_sweep"] for finding in report["findings"]] == [True]


@case
def a_short_hunt_sweeps_each_episode_or_says_that_it_tried_no_state(w: World) -> None:
    swept = set()
    for seconds in range(20, 100, 4):
        out = w.run(f"hunt ./kv --nemesis crash --time {seconds}s --fresh", lanes=1).out
        states = w.load("runs/hunts/*/hunt.json")["crash_states"]
        tried = states["tally"]["tried"] > 0
        assert tried or not states["episodes"], f"{seconds} s: {states}"
        assert tried != bool(re.search("(?m)^not tested: crash states$", out)), out
        swept.add(tried)
    assert swept == {False, True}
    assert "crash states" not in w.run("hunt ./kv --nemesis pause --time 20s").out


@case
def a_seed_repeats_a_hunt_exactly(w: World) -> None:
    ledgers = []
    for _ in range(2):
        w.run("hunt ./kv --time 80s", VIOLATION, bugs=[bug(STALE, probability=0.5)], lost_node=0.1)
        ledgers.append([path.read_text() for path in w.paths("runs/**/ledger.jsonl")])
        shutil.rmtree(w.home / "runs")
        w.last("world.yaml.state").unlink()
    assert ledgers[0] == ledgers[1] and len(ledgers[0]) > 1


# ---- shrinks and pins ----

@case
def twelve_faults_shrink_to_the_two_that_a_bug_needs(w: World) -> None:
    text = (HERE / "../machines/twelve-faults.yaml").read_text()
    w.append("twelve.yaml", text.replace("reservation_contention", "register"))
    for seed in 2, 3:
        w.run(f"run twelve.yaml --system ./kv --provider local --seed {seed}", VIOLATION,
              bugs=[bug(STALE, "stop", "partition")])
        report = w.run("shrink runs/latest --format json", PASSED,
                       bugs=[bug(STALE, "stop", "partition", probability=0.7)]).json
        assert report["before"]["faults"] == 12 and report["needs"] == ["stop", "partition"]
        assert report["odds"]["failed"] > 0


@case
def a_saved_scenario_has_the_rate_of_its_last_runs(w: World) -> None:
    failing_run(w)
    out = w.run("shrink", PASSED, bugs=[bug(STALE, "kill", probability=0.7)]).out
    assert_has(out, r"shrunk.yaml\s+--repeat\s+auto")
    last = sorted(w.trials(), key=lambda t: t["started_at"])[-10:]
    assert_has(w.last("runs/shrinks/*/shrunk.yaml").read_text(),
               f"^failure_rate: .failed: {sum(bool(t['findings']) for t in last)}, runs: 10, "
               "faults: .kill: ")
    for option, count in ("", "auto"), ("--no-shrink", "10"):
        hunt = w.run(f"hunt ./kv --time 30m --max-findings 1 --format json {option}", VIOLATION)
        assert hunt.json["findings"][0]["again"].endswith(f"--repeat {count}")


@case
def an_unfinished_shrink_says_how_to_measure_the_rate(w: World) -> None:
    failing_run(w)
    out = w.run("shrink runs/latest", INSUFFICIENT, mishap="interrupt", after=40).out
    assert "failure_rate:" not in w.last("runs/shrinks/*/shrunk.yaml").read_text()
    assert_has(out, r"shrunk.yaml\s+--repeat\s+20\s+run that before a fix")


@case
def a_failure_that_does_not_recur_is_not_called_shrunk(w: World) -> None:
    failing_run(w)
    assert_has(w.run("shrink runs/latest", UNKNOWN, bugs=[]).out, "^result  not repeated")
    assert not w.paths("runs/shrinks/*/shrunk.yaml")


@case
def repeats_that_change_the_anomaly_are_reported_and_left_out(w: World) -> None:
    failing_run(w)
    out = w.run("shrink", PASSED,
                bugs=[bug(STALE, "kill", probability=0.6) | {"without": {"once": 0}},
                      bug("availability: no-progress", "kill") | {"without": {"repeats": 0}}]).out
    assert_has(out, "^also    availability: no-progress in")
    report = w.load("runs/shrinks/*/report.json")
    assert [one["signature"] for one in report["other_findings"]] == ["availability: no-progress"]
    assert_has(w.last("runs/shrinks/*/shrunk.yaml").read_text(), "^failure_rate:")
    assert any("no-progress" in path.read_text()
               for path in w.paths("runs/shrinks/*/runs/*/*/manifest.json"))


@case
def a_shrink_that_starves_its_host_takes_fewer_lanes(w: World) -> None:
    failing_run(w)
    report = w.run("shrink --format json", PASSED, lanes=12, starved_above=3).json
    assert report["needs"] == ["kill"] and report["odds"]["failed"] == 10, report


def needs_strength(signature: str) -> Json:
    return bug(signature, "kill") | {"lasts_ms": 1500, "without": {"long": 0, "patient": 0}}


@case
def a_failure_that_does_not_recur_is_strengthened_across_a_resume(w: World) -> None:
    failing_run(w)
    w.keys["bugs"] = [needs_strength(STALE)]
    w.run("shrink --time 10m", KILLED, mishap="kill", after=70)
    assert_has(w.run("shrink --resume last", PASSED).out, "^with +patient clients")
    w.run(f"run '{w.last('runs/shrinks/*/shrunk.yaml')}'", VIOLATION)
    assert [f["fault"] for f in w.trials()[-1]["faults"]] == ["kill"]


@case
def a_strengthened_plan_keeps_its_durations(w: World) -> None:
    failing_run(w)
    steps = w.run("shrink --format json", PASSED, bugs=[needs_strength(STALE)]).json["steps"]
    texts = " ".join(step["text"] for step in steps)
    assert "as long" in texts and "less time for" not in texts, texts


@case
def a_stronger_plan_must_show_the_same_finding(w: World) -> None:
    failing_run(w)
    w.run("shrink", UNKNOWN, bugs=[needs_strength("linearizable: lost write")])
    assert any(t["findings"] for t in w.trials()[1:])


@case
def a_shrink_keeps_other_workloads_only_if_the_bug_needs_them(w: World) -> None:
    system = {"name": "./kv", "capabilities": ["register", "set"],
              "promises": ["independent_workloads"]}
    w.write("run.yaml", scenario("two", "kill") | {"system": system, "more_workloads": ["set"]})
    w.run("run run.yaml", VIOLATION, bugs=[bug(STALE, "kill")])
    for alone in 1, 0:
        w.run("shrink --time 3m", PASSED,
              bugs=[bug(STALE, "kill") | {"without": {"others": alone}}])
        assert ("more_workloads" in w.last("runs/shrinks/*/shrunk.yaml").read_text()) != alone


@case
def no_fault_is_made_to_outlast_a_lock(w: World) -> None:
    system = {"name": "./kv", "capabilities": ["lock"]}
    w.write("run.yaml", scenario("locks", "kill") | {"system": system, "workload": "lock"})
    w.run("run run.yaml", VIOLATION, bugs=[bug(STALE, "kill")])
    w.run("shrink", UNKNOWN, bugs=[needs_strength(STALE) | {"without": {"long": 0}}])


@case
def a_shrink_counts_neither_a_missing_program_nor_another_build(w: World) -> None:
    failing_run(w)
    w.run("shrink runs/latest", INSUFFICIENT, mishap="interrupt", after=40)
    answers = w.load("runs/shrinks/*/shrink.json")["answers"]
    w.last("kv/server").unlink()
    assert_has(w.run("shrink --resume last", USAGE).err, "server")
    w.rebuild()
    for _ in range(2):
        assert_has(w.run("shrink --resume last", USAGE, bugs=[]).err, "has changed.*server")
    assert w.load("runs/shrinks/*/shrink.json")["answers"] == answers


@case
def a_resumed_shrink_keeps_its_time_until_that_is_used_up(w: World) -> None:
    failing_run(w)
    w.run("shrink runs/latest --time 5s", KILLED, mishap="lose-host", after=1)
    assert w.run("shrink --resume last --format json", INSUFFICIENT).json["spent_ms"] < 8000
    w.run("shrink --resume last", PASSED)


@case
def a_pin_prefers_the_shrunk_scenario(w: World) -> None:
    failing_run(w)
    w.run("shrink runs/latest", PASSED)
    assert w.run("pin --format json", PASSED).json["scenario"].endswith("/shrunk.yaml")


@case
def a_pin_shrinks_once_on_the_host_and_shows_its_progress(w: World) -> None:
    failing_run(w)
    pin = f"pin '{w.trials()[0]['bundle']}' --format json"
    assert_has(w.run(pin, PASSED, bugs=[needs_strength(STALE)]).err, "shrinking on the host")
    assert_has(w.run(f"{pin} --time 2m", INSUFFICIENT, bugs=[]).err, r"tries done.* \d+ s left")
    assert len(w.paths("runs/shrinks/*/shrink.json")) == 1


@case
def a_pin_limits_the_rate_of_its_first_try(w: World) -> None:
    w.keys["bugs"] = [bug(STALE, "kill")]
    w.write("run.yaml", scenario("busy", "kill") | {"workload": {"name": "register", "rate": 0}})
    for commands in ["pin --lanes 1"], ["shrink", "pin --lanes 1"]:
        w.run("run run.yaml", VIOLATION)
        for command in commands:
            w.run(command, PASSED)
        options = w.load("runs/latest/manifest.json")["options"]
        assert float(options[options.index("--rate") + 1]) == 100, options


@case
def a_pin_says_why_it_gave_up(w: World) -> None:
    failing_run(w)
    assert_has(w.run("pin --time 30s --seed 10 --lanes 1", INSUFFICIENT, bugs=[]).out,
               "in 2 finished tries\n.* --seed 12 ")
    assert_has(w.run("pin", INFRA, bugs=[], lost_node=1).err, "does not run in the guest")
    assert_has(w.run("pin kv", USAGE).err, "not a finished bundle")
    w.last("kv/server").unlink()
    assert_has(w.run("pin", USAGE).err, "cannot run: .*server")


@case
def a_finding_after_the_budget_gets_its_state_saved(w: World) -> None:
    w.run("hunt ./kv --time 1s", VIOLATION, bugs=[bug(STALE) | {"scenario": "trial"}])
    assert w.paths("runs/hunts/*/finding-1/*/nodes/n1")
    assert not w.paths("runs/hunts/**/disk.log")


@case
def a_shrink_keeps_no_recording(w: World) -> None:
    failing_run(w)
    w.run("shrink", PASSED)
    assert w.paths("runs/shrinks/**/nodes/n1")
    assert not w.paths("runs/shrinks/**/disk.log")


@case
def a_pin_keeps_the_steps_of_a_session(w: World) -> None:
    failing_run(w)
    steps = [{"load": 5}, {"fault": "kill"}, {"ask": "get", "args": {"key": 1}}]
    w.write("runs/latest/scenario.yaml", scenario("failing", window_s=10) | {"steps": steps})
    w.run("pin --seed 1", PASSED, bugs=[bug(STALE)])
    assert "--plan" not in w.trials()[-1]["options"]


@case
def many_findings_fit_one_screen(w: World) -> None:
    at_risk(w, durability={"scenario": "none"}, duplicate_execution={"scenario": "none"})
    w.keys["bugs"] = [bug(f"checker_{fault}: {'a long signature ' * 4}{i}", fault, probability=0.7)
                      for fault in ("kill", "pause", "partition") for i in range(3)]
    for words in "gate ./kv nightly --budget 30m", "hunt ./kv --time 3m --no-shrink":
        assert len(w.run(words, VIOLATION).out.splitlines()) > 24
        screen = w.run(f"{words} --quiet", VIOLATION, terminal=True).out
        assert sum(max(1, -(-len(line) // 80)) for line in screen.splitlines()) < 24, screen
        assert_has(screen, r"(?s)long signature.*stale read +FOUND.*report\.html$.*^violation")


RECORD_DISKS = [one_lane_sweeps_an_episode_before_it_searches_on,
                a_short_hunt_sweeps_each_episode_or_says_that_it_tried_no_state]


def main() -> int:
    chosen = [one for one in CASES if any(name in one.__name__ for name in sys.argv[1:] or [""])]
    failed = not chosen
    for number, one in enumerate(chosen, 1):
        if one in RECORD_DISKS and (directive := host.skip("fuse")):
            print(f"ok {number} - {one.__name__}{directive}")
            continue
        problems = attempt(one, 1)
        print_point(number, one, problems)
        failed |= bool(problems)
    print(f"1..{len(chosen)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
