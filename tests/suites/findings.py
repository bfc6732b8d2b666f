#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A finding stays open until a fix is shown: whole commands over several nights, as a TAP test."""
import html
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import mock

from simulated import (INSUFFICIENT, KILLED, PASSED, PROGRAM, ROWS, USAGE, VIOLATION, Json, World,
                       bug, run_tests, scenario)

STALE, LOST = "linearizable: register, stale read", "set-full: lost"
BUG = [bug(STALE, "kill")]
NIGHTLY, RELEASE, CI = (f"gate ./{name}.yaml --system ./kv" for name in ("nightly", "rc", "ci"))
HUNT = "hunt ./kv --time 4m"


def suites(w: World) -> None:
    w.tolerate("crash, pause")
    runs = [{"scenario": scenario(f"with-{fault}", fault)} for fault in ("kill", "pause")]
    for name in "nightly", "rc", "ci":
        w.write(f"{name}.yaml",
                {"id": name, "provider": "local", "release": name == "rc", "runs": runs})


def git(w: World, *words: str) -> None:
    subprocess.run(["git", "-C", w.home / "kv", "-c", "user.name=t", "-c", "user.email=t@t.test",
                    *words], check=True, capture_output=True,
                   env=os.environ | {"GIT_CONFIG_GLOBAL": os.devnull})


def commit(w: World, subject: str) -> None:
    w.append("kv/server", subject + "\n")
    for words in ["init", "-b", "main"], ["add", "."], ["commit", "-m", subject]:
        git(w, *words)


def gate(w: World, command: str, status: int, *states: str, **keys: Json) -> Json:
    state = w.run(command + " --format json", status, **keys).json
    assert [f["state"] for f in state["tracked"]] == list(states), state["tracked"]
    return state


def keep_only_the_record(w: World) -> None:
    w.last("runs/findings").rename(w.home / "kept")
    shutil.rmtree(w.home / "runs")
    (w.home / "runs").mkdir()
    w.last("kept").rename(w.home / "runs/findings")


def accept(w: World, **keys: Json) -> None:
    w.write("kv/known-findings.yaml", [{"signature": STALE, "link": "issue-1"} | keys])


def test_a_build_that_failed_is_never_released(w: World) -> None:
    suites(w)
    first = gate(w, RELEASE, VIOLATION, "open", bugs=BUG)["tracked"][0]
    assert (first["failed"], first["runs"], first["failed_now"]) == (5, 5, True), first
    w.run(f"run {first['scenario']} --output elsewhere", VIOLATION, bugs=BUG)
    keep_only_the_record(w)
    out = w.run(RELEASE, VIOLATION).out
    assert "1 earlier gate\n" in out and "1 earlier finding is still open" in out, out
    gate(w, NIGHTLY, PASSED, "open")
    w.rebuild()
    assert gate(w, RELEASE, PASSED, "fixed")["tracked"][0]["id"] == first["id"]
    (w.home / "kv/server").write_text(w.trials()[0]["build"])
    gate(w, RELEASE, VIOLATION, "returned")


def test_ci_only_mentions_and_passes_add_up_within_the_budget(w: World) -> None:
    suites(w)
    gate(w, CI, VIOLATION, "open", bugs=BUG)
    w.rebuild()
    gate(w, CI, PASSED, "open")
    assert len(w.trials()) == 4
    passed = gate(w, RELEASE + " --budget 7m", INSUFFICIENT, "open")["tracked"][0]["passed"]
    retests = len(w.trials()) - 6
    assert 30 <= retests <= 420 / 6 and passed == retests + 2, passed  # two rows count too
    assert w.trials()[4]["seed"] == w.trials()[0]["seed"] != w.trials()[5]["seed"]
    w.rebuild()
    assert gate(w, NIGHTLY, PASSED, "fixed")["tracked"][0]["passed"] == 100 + 1
    assert len(w.trials()) == 8 + 100 - 2


def test_a_return_is_red_despite_an_old_entry(w: World) -> None:
    suites(w)
    accept(w)
    gate(w, RELEASE, PASSED, "accepted", bugs=BUG)
    w.rebuild()
    assert "remove its known entry" in w.run(NIGHTLY, PASSED).out
    w.write("nightly.yaml", w.load("nightly.yaml") | {"runs": w.load("ci.yaml")["runs"][1:]})
    w.rebuild()
    state = gate(w, NIGHTLY, VIOLATION, "returned", bugs=BUG)
    assert [r["scenario"] for r in state["rows"] if r["status"] == "violation"] == [
        "regression-with-kill"]
    gate(w, CI, VIOLATION, "returned", bugs=BUG)
    gate(w, HUNT + " --no-shrink --time 1m", VIOLATION, "returned", bugs=BUG)
    accept(w, note="it is back")
    gate(w, f"gate --resume {w.last('runs/gates/nightly-*')}", PASSED, "accepted")
    gate(w, RELEASE, PASSED, "accepted", bugs=BUG)
    accept(w, expires="2001-01-01")
    gate(w, RELEASE, VIOLATION, "returned")


def test_an_accepted_twin_neither_hides_a_bug_nor_keeps_it_open(w: World) -> None:
    suites(w)
    accept(w, faults=["pause"])
    twin = [bug(STALE, "pause")]
    gate(w, RELEASE, VIOLATION, "open", "accepted", bugs=BUG + twin)
    w.rebuild()
    gate(w, RELEASE, PASSED, "accepted", "fixed", bugs=twin)


def test_passes_without_the_fault_close_nothing(w: World) -> None:
    suites(w)
    gate(w, NIGHTLY, VIOLATION, "open", bugs=BUG)
    w.rebuild()
    found = gate(w, RELEASE, INSUFFICIENT, "open", harmless_faults=["kill"])["tracked"][0]
    assert found["passed"] == 0 and "faults" in found["obstacle"], found


def test_the_printed_entry_accepts_what_cannot_be_retested(w: World) -> None:
    path = w.home / "kv/system.yaml"
    text = path.read_text()
    path.write_text(text.replace("[register]", "[register, set]"))
    w.write("one.yaml", scenario("one", "kill") | {"workload": {"name": "set"}})
    gate(w, "gate ./one.yaml", VIOLATION, "open", bugs=[bug('fatal_log: "a*" <b>')])
    path.write_text(text)
    suites(w)
    assert "- {signature" in w.run(RELEASE, INSUFFICIENT, terminal=True).out
    out = w.run(RELEASE, INSUFFICIENT).out
    assert "not retested: its scenario" in out, out
    w.append("kv/known-findings.yaml", re.findall("^- {.*", out, re.M)[0])
    count = len(w.trials())
    gate(w, f"gate --resume {w.last('runs/gates/rc-*')}", PASSED, "accepted")
    assert len(w.trials()) == count


def test_branches_share_neither_findings_nor_fixes_until_merged(w: World) -> None:
    suites(w)
    commit(w, "base")
    git(w, "checkout", "-b", "feature")
    commit(w, "bug")
    gate(w, NIGHTLY, VIOLATION, "open", bugs=BUG)
    git(w, "checkout", "main")
    assert gate(w, NIGHTLY, PASSED)["record"]["other_branches"] == 1
    assert gate(w, RELEASE, PASSED)["record"]["other_branches"] == 1
    git(w, "merge", "feature")
    commit(w, "comment")
    git(w, "checkout", "-b", "fix")
    commit(w, "fix")
    gate(w, NIGHTLY, PASSED, "fixed")
    git(w, "checkout", "main")
    gate(w, CI, PASSED, "open")
    gate(w, CI, VIOLATION, "open", bugs=BUG)
    git(w, "merge", "fix")
    gate(w, RELEASE, PASSED, "fixed")


def find_on_a_branch(w: World) -> None:
    """Only the nightly has a row that shows the bug. Leaves main checked out."""
    suites(w)
    w.tolerate("")
    w.write("rc.yaml", w.load("rc.yaml") | {"runs": [{"scenario": scenario("calm")}]})
    w.keys["bugs"] = [bug(STALE, "kill") | {"code": "BUG"}]
    commit(w, "base")
    git(w, "checkout", "-b", "feature")
    commit(w, "BUG")
    gate(w, NIGHTLY, VIOLATION, "open")
    git(w, "checkout", "main")
    keep_only_the_record(w)


def test_a_release_retests_a_finding_of_another_branch(w: World) -> None:
    find_on_a_branch(w)
    blocked = gate(w, RELEASE + " --budget 25s", INSUFFICIENT, "open")
    assert blocked["tracked"][0]["stray"], blocked["tracked"]
    assert gate(w, RELEASE, PASSED)["record"]["other_branches"] == 1
    git(w, "merge", "--squash", "feature")
    commit(w, "squashed, with other work")
    assert "stray" not in gate(w, RELEASE, VIOLATION, "open")["tracked"][0]


def test_an_abandoned_branch_costs_runs_only_when_its_files_change(w: World) -> None:
    def retests(status: int = PASSED, *states: str) -> int:
        before = len(w.trials())
        gate(w, RELEASE, status, *states)
        return sum(t["scenario"] == "with-kill" for t in w.trials()[before:])

    def change_another_file() -> None:
        w.append("kv/system.yaml", "# a comment\n")
        git(w, "commit", "--all", "-m", "another file")

    find_on_a_branch(w)
    assert retests() >= 4
    change_another_file()
    assert retests() == 0
    commit(w, "its file")
    assert retests() > 0
    change_another_file()
    assert retests() == 0
    commit(w, "BUG, picked with a conflict")
    retests(VIOLATION, "open")


def test_a_release_sets_a_rare_finding_of_a_branch_aside_in_one_gate(w: World) -> None:
    find_on_a_branch(w)
    shutil.rmtree(w.home / "runs")
    git(w, "checkout", "feature")
    w.write("one.yaml", scenario("one", "kill", window_s=120))
    assert gate(w, "gate ./one.yaml --system ./kv", VIOLATION, "open")["tracked"][0]["runs"] == 1
    git(w, "checkout", "main")
    gate(w, RELEASE, PASSED)


def test_passes_without_the_branch_show_no_fix_after_its_merge(w: World) -> None:
    find_on_a_branch(w)
    gate(w, RELEASE, PASSED)
    git(w, "merge", "feature")
    commit(w, "comment")
    assert gate(w, CI, PASSED, "open", bugs=[])["tracked"][0]["passed"] == 1


def test_a_renamed_system_keeps_its_findings(w: World) -> None:
    find_on_a_branch(w)
    git(w, "merge", "feature")
    system = w.home / "kv/system.yaml"
    system.write_text(system.read_text().replace("name: kv", "name: store"))
    commit(w, "rename")
    assert gate(w, RELEASE, VIOLATION, "open")["tracked"][0]["system"] == "store"


def test_a_retest_without_its_knob_closes_nothing(w: World) -> None:
    suites(w)
    system = w.home / "kv/system.yaml"
    text = system.read_text()
    system.write_text(text + "knobs: {mode: [a, b]}\nenv: {MODE: '{mode}'}\n")
    w.write("one.yaml", scenario("one", "kill") | {
        "system": {"name": "./kv", "knobs": {"mode": "b"}}})
    gate(w, "gate ./one.yaml", VIOLATION, "open", bugs=BUG)
    system.write_text(text + "knobs: {kind: [a, b]}\nenv: {MODE: '{kind}'}\n")
    found = gate(w, RELEASE, INSUFFICIENT, "open")["tracked"][0]
    assert found["passed"] == 0 and "knob 'mode'" in found["obstacle"], found


def test_a_finding_that_only_another_system_can_have_blocks_nothing(w: World) -> None:
    suites(w)
    w.checkout("other")
    system = w.home / "other/kv/system.yaml"
    system.write_text(system.read_text().replace("name: kv", "name: sets").replace(
        "[register]", "[set]"))
    w.write("one.yaml", scenario("one", "kill") | {"workload": {"name": "set"}})
    w.run("gate ./one.yaml --system ./other/kv", VIOLATION, bugs=[bug(LOST)])
    assert gate(w, RELEASE, PASSED)["record"]["other_branches"] == 1


def test_a_shallow_clone_trusts_no_fix_of_another_build(w: World) -> None:
    find_on_a_branch(w)
    git(w, "merge", "feature")
    git(w, "checkout", "-b", "fix")
    commit(w, "fix")
    gate(w, NIGHTLY, PASSED, "fixed", bugs=[])
    git(w, "checkout", "main")
    commit(w, "comment")
    (w.home / "kv/.git/shallow").write_text((w.home / "kv/.git/refs/heads/main").read_text())
    gate(w, RELEASE + " --budget 25s", INSUFFICIENT, "open", bugs=[])


def paste(w: World, out: str, step: str, status: int, **keys: Json) -> str:
    """Runs the command that a verdict has printed under this label."""
    command = re.findall(f"^{step} +ordeal (.*)", out.replace("\\\n", " "), re.M)
    assert len(command) == 1, out
    return w.run(command[0], status, **keys).out


def test_the_printed_commands_lead_from_a_finding_to_its_fix(w: World) -> None:
    suites(w)
    w.keys["bugs"] = [bug(STALE, "kill") | {"code": "BUG"}]
    for subject in "base", "innocent", "BUG", "later":
        commit(w, subject)
    out = w.run(CI + " --output 'my runs'", VIOLATION, terminal=True).out
    assert "run that after the fix" in out, out
    out = paste(w, out, "shrink", PASSED)
    out = paste(w, out, "bisect", PASSED)
    assert out.splitlines()[-1].endswith(" BUG"), out
    paste(w, out, "retest", VIOLATION)
    paste(w, out, "retest", VIOLATION, bugs=[])  # luck clears no build that has failed
    (w.home / "kv/server").write_text("fixed\n")
    commit(w, "fix")
    count = len(w.trials())
    assert re.search(f"^fixed +{STALE}", paste(w, out, "retest", PASSED), re.M)
    assert len(w.trials()) - count < 15
    gate(w, RELEASE + " --output 'my runs'", PASSED, "fixed")


def test_the_symptoms_of_one_bug_are_one_finding(w: World) -> None:
    suites(w)
    stale, lost = bug(STALE, "kill"), bug(LOST, "kill") | {"anomaly": "lost write"}
    found, = gate(w, CI, VIOLATION, "open", bugs=[stale, lost])["tracked"]
    assert (found["signature"], set(found["signatures"])) == (LOST, {STALE, LOST}), found
    out = w.run(CI, VIOLATION, bugs=[stale, lost]).out
    assert re.search(f"^open +{LOST}.*\n(.*\n)? +also {STALE}", out, re.M), out
    gate(w, CI, VIOLATION, "open", bugs=[stale])
    w.rebuild()
    gate(w, RELEASE, PASSED, "fixed")


def test_two_bugs_stay_apart_even_in_one_run(w: World) -> None:
    w.suite(scenario("both", "kill", "pause"), scenario("a", "kill"), scenario("b", "pause"))
    gate(w, ROWS, VIOLATION, "open", "open", bugs=[bug(STALE, "pause"), bug(LOST, "kill")])
    w.rebuild()
    gate(w, ROWS, VIOLATION, "open", "open", bugs=[bug(STALE, "pause")])


def test_a_gate_measures_what_it_finds_unless_it_must_stop(w: World) -> None:
    w.write("ci.yaml", {"id": "ci", "provider": "local", "runs": [
        {"scenario": row} for row in (scenario("a", "kill"), scenario("b", window_s=200))]})
    found, = gate(w, CI + " --stop-on-violation -o stopped", VIOLATION, "open", bugs=BUG)["tracked"]
    assert found["runs"] == 1 and len(w.trials()) <= 2, found
    found, = gate(w, CI, VIOLATION, "open", bugs=BUG)["tracked"]
    assert (found["failed"], found["runs"], found["needed"]) == (5, 5, 4), found
    count = len(w.trials())
    w.rebuild()
    gate(w, CI, PASSED, "open")
    assert len(w.trials()) == count + 2


def test_a_retest_builds_and_a_bisection_names_what_it_would_lack(w: World) -> None:
    suites(w)
    w.append("kv/.gitignore", "server\n")
    commit(w, "base")
    assert "git does not track server, so add the key 'build'" in w.run(CI, VIOLATION, bugs=BUG).out
    w.append("kv/system.yaml", "build: make 'a b'\n")
    commit(w, "recipe")
    found, = gate(w, CI, VIOLATION, "open", bugs=BUG)["tracked"]
    assert shlex.split(found["retest"])[:6] == [
        "sh", "-ec", "cd ./kv; make 'a b'", "&&", "ordeal", "gate"], found
    assert "unbuilt" not in found and "--build" not in found["bisect"], found


def test_a_shortened_scenario_demands_only_evidence_that_fits(w: World) -> None:
    w.keys["bugs"] = [bug(STALE, "kill") | {"code": "BUG"}]
    w.write("one.yaml", scenario("one", "kill", "pause", "pause", "pause", window_s=40) | {
        "evidence": {"operations": 100, "faults": 4}})
    for subject in "base", "BUG":
        commit(w, subject)
    out = w.run("gate ./one.yaml --system ./kv --time 4s", VIOLATION).out
    fitting = {"operations": 10, "faults": 1}
    assert w.load("runs/gates/*/finding-*.yaml")["evidence"] == fitting
    w.run(f"bisect {w.last('runs/one/2*')}", PASSED)
    assert w.load("runs/bisects/*/scenario.yaml")["evidence"] == fitting
    (w.home / "kv/server").write_text("fixed\n")
    commit(w, "fix")
    assert re.search(f"^fixed +{STALE}", paste(w, out, "retest", PASSED), re.M)


def test_each_command_adds_its_runs_whatever_the_knobs(w: World) -> None:
    suites(w)
    w.append("kv/system.yaml", "knobs: {mode: [a, b]}\nenv: {MODE: '{mode}'}\n")
    commit(w, "base")
    for subject in "BUG", "later", "latest":
        commit(w, subject)
    for knob, settings in ("", {}), (" --knob mode=b", {"mode": "b"}):
        w.keys["bugs"] = [bug(STALE, "kill") | {"code": "BUG", "settings": settings}]
        for command in ("bisect {bundle}", "bisect {file} --provider local", "shrink {bundle}"):
            shutil.rmtree(w.home / "runs", ignore_errors=True)
            file = gate(w, CI + knob, VIOLATION, "open")["tracked"][0]["scenario"]
            out = w.run(command.format(bundle=w.last("runs/with-kill/2*"), file=file)).out
            assert re.search(r"failed ([2-9]|\d\d) of", out), (command, out)
            assert knob in re.findall("^retest .*", out.replace("\\\n", ""), re.M)[0], out


def test_rows_with_the_scenario_of_a_finding_are_evidence(w: World) -> None:
    suites(w)
    for _ in range(5):
        found = gate(w, CI + " --only with-kill", VIOLATION, "open", bugs=BUG)["tracked"][0]
    assert (found["failed"], found["runs"]) == (5, 5), found
    assert gate(w, CI, PASSED, "open")["tracked"][0]["runs"] == 6
    w.rebuild()
    assert gate(w, CI, PASSED, "open")["tracked"][0]["passed"] == 1


def test_the_runs_that_select_a_scenario_do_not_measure_it(w: World) -> None:
    suites(w)
    w.keys["bugs"] = BUG
    w.run(CI, VIOLATION)
    report = w.run("shrink runs/with-kill/" + w.last("runs/with-kill/2*").name +
                   " --format json", PASSED).json
    runs = w.load("runs/findings/with-kill-*.json")["runs"]
    assert sum(one["count"] for one in runs) == report["odds"]["runs"] < report["runs"], report


def test_a_squash_with_the_same_build_inherits_for_good(w: World) -> None:
    suites(w)
    commit(w, "bug")
    gate(w, CI, VIOLATION, "open", bugs=BUG)
    git(w, "commit", "--amend", "-m", "squashed")
    gate(w, CI, PASSED, "open")
    commit(w, "comment")
    gate(w, CI, PASSED, "open")


def test_an_amended_commit_keeps_its_finding(w: World) -> None:
    suites(w)
    commit(w, "bug")
    gate(w, CI, VIOLATION, "open", bugs=BUG)
    w.rebuild()
    git(w, "commit", "--all", "--amend", "--no-edit")
    gate(w, CI, PASSED, "open")


def test_a_release_needs_its_regression_tests(w: World) -> None:
    suites(w)
    w.run(NIGHTLY, VIOLATION, bugs=BUG)
    w.rebuild()
    gate(w, RELEASE, PASSED, "fixed")
    state = gate(w, RELEASE + " --budget 20s", INSUFFICIENT, "fixed")
    assert state["never_ran"] == ["regression tests"], state["never_ran"]
    gate(w, f"gate --resume {w.last('runs/gates/rc-*')} --budget 1m", PASSED, "fixed")


def test_a_fix_that_is_never_committed_closes_nothing(w: World) -> None:
    suites(w)
    commit(w, "bug")
    w.run(NIGHTLY, VIOLATION, bugs=BUG)
    w.rebuild()
    assert gate(w, NIGHTLY, PASSED, "fixed")["tracked"][0]["uncommitted"]
    git(w, "checkout", "server")
    commit(w, "comment")
    gate(w, CI, PASSED, "open")


def test_a_partial_fix_closes_nothing(w: World) -> None:
    suites(w)
    w.tolerate("")
    w.write("rc.yaml", w.load("rc.yaml") | {"runs": [{"scenario": scenario("calm")}]})
    for left in "kill", "pause":
        gate(w, NIGHTLY, VIOLATION, "open", bugs=BUG + [bug(STALE, "pause")])
        w.rebuild()
        gate(w, RELEASE, VIOLATION, "open", bugs=[bug(STALE, left)])
        w.rebuild()
        gate(w, RELEASE, PASSED, "fixed")
        shutil.rmtree(w.home / "runs")


def test_commits_since_begin_before_a_lucky_pass(w: World) -> None:
    suites(w)
    for subject, bugs in ("base", []), ("the culprit", []), ("innocent", BUG):
        commit(w, subject)
        w.run(NIGHTLY, len(bugs), bugs=bugs)
        page = html.unescape(w.last("runs/gates/*/report.html").read_text())
        keep_only_the_record(w)
    assert "the culprit" in page.split("commits since")[1] and "ordeal bisect" in page


def test_parts_and_concurrent_jobs_join(w: World) -> None:
    suites(w)
    gate(w, NIGHTLY + " --output a", VIOLATION, "open", bugs=BUG)
    gate(w, NIGHTLY + " --output b", VIOLATION, "open", bugs=[bug(LOST, "pause")])
    for number, output in enumerate("ab", 1):
        w.run(f"{RELEASE} --part {number}/2 --output {output}", PASSED)
    assert gate(w, "merge a b", VIOLATION, "open", "open")["record"]["earlier_gates"] == 2
    for output in "ab":
        shutil.rmtree(w.home / output / "findings")
    assert gate(w, "merge a b --output bare", INSUFFICIENT)["record"]["damaged"]
    w.rebuild()
    for number, output in enumerate("cd", 1):
        shutil.copytree(w.home / "runs/findings", w.home / output / "findings")
        w.run(f"{RELEASE} --part {number}/2 --output {output}", PASSED)
    gate(w, "merge c d --output e", PASSED, "fixed", "fixed")


def test_a_hunt_opens_remembers_and_closes(w: World) -> None:
    suites(w)
    found = gate(w, HUNT + " --max-findings 1", VIOLATION, "open", bugs=BUG)["tracked"][0]
    assert found["failed"] > 1, found
    for _ in range(2):
        keep_only_the_record(w)
        assert f"open      {STALE}".split() in [
            line.split() for line in w.run(HUNT + " --time 1m", PASSED).out.splitlines()]
    gate(w, RELEASE, VIOLATION, "open")
    w.rebuild()
    gate(w, HUNT, PASSED, "fixed")


def test_directories_without_a_record_get_one(w: World) -> None:
    suites(w)
    w.run(CI, VIOLATION, bugs=BUG)
    w.run(HUNT + " --max-findings 1", VIOLATION, bugs=[bug(LOST, "pause")])
    for gone in "findings", "with-kill":
        shutil.rmtree(w.home / "runs" / gone)
    gate(w, CI, PASSED, "open", "open")
    keep_only_the_record(w)
    w.rebuild()
    gate(w, RELEASE + " --budget 2h", PASSED, "fixed", "fixed")


def test_a_killed_gate_loses_no_finding(w: World) -> None:
    suites(w)
    found = 0
    for after in range(1, w.run(CI, VIOLATION, bugs=BUG).writes):
        before = len(w.trials())
        w.run(f"{CI} --output {after}", KILLED, bugs=BUG, mishap="kill", after=after)
        failed = any(t["findings"] for t in w.trials()[before:])
        gate(w, f"{CI} --output {after}", PASSED, *["open"] * failed)
        found += failed
    assert found > 3


def test_canaries_and_manual_runs_open_nothing(w: World) -> None:
    w.write("one.yaml", scenario("one", "kill"))
    w.run("run ./one.yaml", VIOLATION, bugs=BUG)
    w.write("one.yaml", scenario("one", "kill") | {"expect": "linearizable"})
    gate(w, "gate ./one.yaml", PASSED, bugs=BUG)
    gate(w, "gate ./kv ci", PASSED)


def test_a_damaged_record_is_named_and_blocks(w: World) -> None:
    suites(w)
    w.run(NIGHTLY, VIOLATION, bugs=BUG)
    keep_only_the_record(w)
    path, draw = w.last("runs/findings/*.json"), random.Random(w.keys["seed"])
    whole = path.read_bytes()
    at = draw.randrange(len(whole))
    for damaged in b"", b"{}", whole[:at], whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:]:
        path.write_bytes(damaged)
        assert path.name in w.run(RELEASE, INSUFFICIENT).out
    path.unlink()
    for stray, make in (("night.json.gz", Path.touch), ("findings", Path.mkdir),
                        (path.name, os.mkfifo), ("link.json", lambda p: p.symlink_to("nowhere"))):
        make(path.parent / stray)
        assert f"findings/{stray} " in w.run(RELEASE, INSUFFICIENT).out
        subprocess.run(["rm", "-r", path.parent / stray], check=True)
    path.write_bytes(whole + b"\r\n")
    gate(w, RELEASE, VIOLATION, "open")


def test_saved_scenarios_join_derived_suites(w: World) -> None:
    (w.home / "kv/regressions").mkdir()
    w.write("kv/regressions/old.yaml", scenario("saved", "kill") | {
        "system": ".../kv", "failure_rate": {"failed": 1, "runs": 3}})
    gate(w, "gate ./kv ci", VIOLATION, "open", bugs=[bug(STALE) | {"scenario": "saved"}])
    assert w.run("plan ./kv nightly", PASSED).out.count("old.yaml") == 5
    w.append("kv/regressions/broken.yml", "id: [")
    assert "broken.yml" in w.run("gate ./kv ci", USAGE).err


def test_uncommitted_changes_close_nothing_without_a_checkout(w: World) -> None:
    """As in the pod of a job."""
    suites(w)
    for commit_id, status, state, bugs in (("a", VIOLATION, "open", BUG),
                                           ("a-dirty", PASSED, "fixed", [])):
        w.rebuild()
        with mock.patch.dict(os.environ, ORDEAL_COMMIT=f"{commit_id}\nAdd the store"):
            assert gate(w, NIGHTLY, status, state, bugs=bugs)["commit"] == "a"
    w.rebuild()
    with mock.patch.dict(os.environ, ORDEAL_COMMIT="b"):
        gate(w, CI, PASSED, "open")


def prune(w: World) -> set[str]:
    """Removes all that may go, and returns the scenarios of the violations that stay."""
    for path in w.paths("runs/**/manifest.json"):  # simulated bundles are empty
        path.write_text(json.dumps(json.loads(path.read_text()) | {"files": [{"size": 1000}]}))
    (w.home / "runs/latest").unlink(missing_ok=True)
    subprocess.run([PROGRAM.with_name("ordeal"), "prune", w.home / "runs", "--size", "1",
                    "--failures", "--yes"], check=True, stdout=subprocess.DEVNULL,
                   env=os.environ | {"ORDEAL_CACHE_DIR": str(w.home / "cache")})
    manifests = [json.loads(path.read_text()) for path in w.paths("runs/**/manifest.json")]
    return {one["scenario"] for one in manifests if one["status"] == "violation"}


def test_no_bundle_of_an_open_finding_is_pruned(w: World) -> None:
    suites(w)
    commit(w, "Add the store")
    git(w, "checkout", "-b", "topic")
    commit(w, "Lose writes")
    gate(w, NIGHTLY, VIOLATION, "open", bugs=[bug(LOST, "pause")])
    git(w, "checkout", "main")
    gate(w, NIGHTLY, VIOLATION, "open", bugs=BUG)
    assert prune(w) == {"with-kill", "with-pause"}
    w.rebuild()
    gate(w, NIGHTLY, PASSED, "fixed")
    assert prune(w) == {"with-kill", "with-pause"}, "the fix is not committed"
    commit(w, "Fix the stale read")
    gate(w, NIGHTLY, PASSED, "fixed")
    assert prune(w) == {"with-pause"}


def test_nor_that_of_a_hunt(w: World) -> None:
    w.run(HUNT + " --no-shrink", VIOLATION, bugs=BUG)
    assert prune(w)
    accept(w)
    gate(w, "gate ./kv ci", PASSED, "accepted")
    assert not prune(w)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
