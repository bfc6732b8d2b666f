#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Results that do not belong together make no pass: gates and merges under simulation."""
import sys

sys.dont_write_bytecode = True
from simulated import (INSUFFICIENT, PASSED, ROWS, VIOLATION, Json, World, bug,  # noqa: E402
                       run_tests, scenario)

CRASH = "unexpected_exit: kv, signal 11"


def two_rows(w: World) -> None:
    w.suite(scenario("a", "kill"), scenario("b"))


def both_parts(w: World, status: int) -> None:
    for index in 1, 2:
        w.run(f"{ROWS} --part {index}/2", status)


def merge(w: World, status: int, text: str = "", dirs: str = "runs") -> None:
    out = w.run(f"merge {dirs} -o merged", status).out
    assert text in out and "is missing" not in out, out


def forget_results(w: World) -> None:
    """Leaves the gate as if it had been killed during its first trial."""
    ledger = w.last("runs/gates/*/ledger.jsonl")
    ledger.write_text(ledger.read_text().splitlines(True)[0])
    w.write(str(ledger.with_name("gate.json")),
            w.load("runs/gates/*/gate.json") | {"state": "running", "findings": []})


def test_last_night_does_not_cover_tonight(w: World) -> None:
    two_rows(w)
    both_parts(w, PASSED)
    (w.home / "kv/server").rename(w.home / "server")
    both_parts(w, INSUFFICIENT)
    merge(w, INSUFFICIENT, "BLOCKED")
    (w.home / "server").rename(w.home / "kv/server")
    both_parts(w, PASSED)
    merge(w, PASSED)


def two_checkouts(w: World, settings: str, text: str) -> None:
    rows = [scenario(name, "kill") | {"system": {"name": "./kv", "env": {"MODE": mode}}}
            for name, mode in zip("ab", settings)]
    for where, index in ("first", 1), ("same", 2), ("other", 2):
        w.checkout(where)
        w.suite(*rows, where=where)
        if where == "other":
            w.rebuild(where)
        w.run(f"gate ./rows.yaml --part {index}/2", PASSED, where=where)
    merge(w, PASSED, dirs="first same")
    merge(w, INSUFFICIENT, text, "first other")


def test_two_checkouts_must_have_one_build(w: World) -> None:
    two_checkouts(w, "xx", "another build of the system (server)")
    assert not w.load("merged/gates/*/gate.json")["never_ran"]


def test_so_must_rows_with_different_settings(w: World) -> None:
    two_checkouts(w, "xy", "another build")


def test_parts_must_have_the_same_rows(w: World) -> None:
    two_rows(w)
    w.run(f"{ROWS} --part 1/2", PASSED)
    w.suite(scenario("a"), scenario("b", "kill"))
    w.run(f"{ROWS} --part 2/2", PASSED)
    merge(w, INSUFFICIENT, "has another")


def test_parts_must_have_the_same_scenario_files(w: World) -> None:
    w.suite({"scenario": "a.yaml"}, {"scenario": "a.yaml"})
    for index, fault in (1, "kill"), (2, "pause"):
        w.write("a.yaml", scenario("a", fault))
        w.run(f"{ROWS} --part {index}/2", PASSED)
    merge(w, INSUFFICIENT, "has another version of a.yaml")


def test_parts_must_have_the_same_options(w: World) -> None:
    two_rows(w)
    w.run(f"{ROWS} --part 1/2", PASSED)
    for k, (option, status) in enumerate([("--nodes 5", INSUFFICIENT), ("--time 9s", INSUFFICIENT),
                                          ("--seed 7 --lanes 2 --budget 1h", PASSED)]):
        w.run(f"{ROWS} --part 2/2 {option} -o second{k}", PASSED)
        merge(w, status, dirs=f"runs second{k}")


def change_and_resume(w: World, keys: str, file: str) -> None:
    w.append("kv/system.yaml", keys + "\n")
    w.append("kv/check.py", "")
    w.append(f"kv/{file}", "1")
    two_rows(w)
    w.run(ROWS, PASSED)
    w.keys["bugs"] = [bug("linearizable: stale read")]
    resume = f"gate --resume {w.last('runs/gates/*')}"
    w.run(resume, PASSED)
    w.append(f"kv/{file}", "2")
    assert f"changed  {file}\n" in w.run(resume, VIOLATION).out


def test_a_configuration_file_is_part_of_the_build(w: World) -> None:
    change_and_resume(w, "workloads: {register: {checker: python3 check.py a.json}}", "a.json")


def test_a_used_library_is_part_of_the_build(w: World) -> None:
    change_and_resume(w, "uses: [../lib]", "../lib/store.so")


def test_a_module_beside_a_checker_is_part_of_the_build(w: World) -> None:
    change_and_resume(w, "workloads: {register: {checker: python3 check.py}}", "rules.py")


def test_so_is_a_directory_that_a_module_imports(w: World) -> None:
    w.append("kv/check.py", "from rules.core import judge\n")
    w.append("kv/rules/core.py", "import helpers.deep.sets\n")
    change_and_resume(w, "workloads: {register: {checker: python3 check.py}}",
                      "helpers/deep/sets.py")


def test_so_is_a_linked_directory(w: World) -> None:
    for name, other in ("lib", "ext"), ("ext", "lib"):
        (w.home / name).mkdir()
        (w.home / name / "link").symlink_to(f"../{other}")
        (w.home / name / "up").symlink_to("..")
    change_and_resume(w, "uses: [../lib]", "../lib/link/store.so")


def copy_whole_directory(w: World, where: str = ".") -> None:
    definition = w.last(f"{where}/kv/system.yaml")
    definition.write_text(definition.read_text().replace("server: server", "app: ."))


def test_a_copied_link_is_part_of_the_build(w: World) -> None:
    copy_whole_directory(w)
    link = w.home / "kv/current"
    for release in "v1", "v2":
        w.append(f"kv/{release}/server", release)
    link.symlink_to("v1")
    two_rows(w)
    w.run(ROWS, PASSED)
    link.unlink()
    link.symlink_to("v2")
    resumed = w.run(f"gate --resume {w.last('runs/gates/*')}", VIOLATION, bugs=[bug(CRASH)])
    assert "changed  current\n" in resumed.out


def test_git_and_the_output_are_not_part_of_the_build(w: World) -> None:
    for index, where in enumerate(["first", "second"], 1):
        w.checkout(where)
        copy_whole_directory(w, where)
        w.append(f"{where}/kv/.git/index", where)
        w.append(f"{where}/kv/submodule/.git", where)
        w.suite(scenario("a", "kill"), scenario("b"), where=where)
        w.run(f"{ROWS} --part {index}/2 -o kv/runs", PASSED, where=where)
    merge(w, PASSED, dirs="first second")


def test_code_beside_the_output_is_part_of_the_build(w: World) -> None:
    copy_whole_directory(w)
    w.append("kv/lib/store.py", "one")
    two_rows(w)
    w.run(f"{ROWS} -o kv/lib", PASSED)
    w.run(ROWS, PASSED)
    resume, before = f"gate --resume {w.last('runs/gates/*')}", len(w.trials())
    w.run(resume, PASSED)
    assert len(w.trials()) == before
    w.append("kv/lib/store.py", "two")
    w.run(resume, PASSED)
    assert len(w.trials()) == before + 2


def test_a_build_without_a_program_gets_a_warning(w: World) -> None:
    two_rows(w)
    assert "no server program" not in w.run(ROWS, PASSED).err
    definition = w.last("kv/system.yaml")
    definition.write_text(definition.read_text().replace("files:\n  /data/opt/server: server", ""))
    assert w.run(ROWS, PASSED).err.count("no server program") == 1


def test_declared_knobs_are_part_of_the_build_and_chosen_ones_are_not(w: World) -> None:
    definition = w.last("kv/system.yaml")
    text = definition.read_text().rstrip() + " {sync}\n"
    w.suite(scenario("a", "kill"),
            scenario("b") | {"system": {"name": "./kv", "knobs": {"sync": 0}}})
    for out, words in enumerate([ROWS, "gate ./rows.yaml"]):
        definition.write_text(text + "knobs: {sync: [1, 0]}")
        w.run(f"{words} --part 1/2 -o parts{out}", PASSED)
        w.run(words, PASSED)
        definition.write_text(text + "knobs: {sync: [0, 1]}")
        w.run(f"{words} --part 2/2 -o parts{out}", PASSED)
        merge(w, INSUFFICIENT, "(the knobs)", f"parts{out}")
        earlier = len(w.trials())
        w.run(f"gate --resume {w.last('runs/gates/*')}", PASSED)
        assert len(w.trials()) == earlier + 2


def test_a_system_that_cannot_be_loaded_does_not_pass(w: World) -> None:
    two_rows(w)
    w.run(ROWS, PASSED)
    resume = f"gate --resume {w.last('runs/gates/*')}"
    assert f"{w.home}\n" in w.run(resume, INSUFFICIENT, where="runs").out
    w.run(resume, PASSED)
    w.append("kv/system.yaml", "bogus: 1\n")
    w.run(resume, INSUFFICIENT)
    assert "bogus" in w.last("runs/gates/*/junit.xml").read_text()


def test_an_edited_suite_does_not_pass_on_its_old_rows(w: World) -> None:
    w.write("a.yaml", scenario("a", "kill"))
    w.suite({"scenario": "a.yaml"})
    w.run(ROWS, PASSED)
    resume = f"gate --resume {w.last('runs/gates/*')} --format json"
    edits: Json = {"a.yaml": {"window": "9s"},
                   "rows.yaml": {"runs": [{"scenario": "a.yaml"}] * 2}}
    for file, keys in edits.items():
        before = w.load(file)
        w.write(file, before | keys)
        assert f"{file} has changed" in w.run(resume, INSUFFICIENT).json["stale"]
        w.write(file, before | {"description": "the same"})
        w.run(resume, PASSED)


def test_a_part_with_old_rows_does_not_pass_in_a_merge(w: World) -> None:
    w.write("a.yaml", scenario("a", "kill"))
    w.suite({"scenario": "a.yaml"})
    w.run(f"{ROWS} --part 1/1", PASSED)
    w.write("a.yaml", w.load("a.yaml") | {"window": "9s"})
    w.run(f"gate --resume {w.last('runs/gates/*')}", INSUFFICIENT)
    merge(w, INSUFFICIENT, "a.yaml has changed")


def test_nor_does_a_system_that_promises_more(w: World) -> None:
    w.run("gate ./kv", PASSED)
    definition = w.last("kv/system.yaml")
    text = definition.read_text()
    for old, new in ("[register", "[set, register"), ("[crash", "[power, crash"):
        definition.write_text(text.replace(old, new))
        gate = w.run(f"gate --resume {w.last('runs/gates/*')} --format json", INSUFFICIENT).json
        assert "workloads or fault classes" in gate["stale"]


def test_a_run_without_a_manifest_keeps_its_signature(w: World) -> None:
    w.suite(scenario("a"))
    w.run(f"{ROWS} --part 1/1", VIOLATION, bugs=[bug(CRASH)])
    forget_results(w)
    manifest = w.last("runs/a/2*/manifest.json")
    manifest.rename(manifest.with_name("analysis.json"))
    merge(w, VIOLATION, CRASH)


def test_a_change_during_the_last_row_is_noticed(w: World) -> None:
    two_rows(w)
    last_record = w.run(ROWS, PASSED).writes - 7  # nights, states and reports follow
    assert "changed  server" in w.run(ROWS, INSUFFICIENT, mishap="rebuild", after=last_record).out
    assert len({t["build"] for t in w.trials()}) == 1


def test_a_resumed_part_keeps_its_bundles(w: World) -> None:
    two_rows(w)
    w.run(f"{ROWS} --part 1/1 -o part", INSUFFICIENT, mishap="interrupt", after=3)
    w.run(f"{ROWS} --part 1/1 -o later", PASSED)
    assert "unfinished earlier run" in w.run("merge part later -o merged", PASSED).out
    w.run(f"gate --resume {w.last('part/gates/*')}", PASSED)
    assert w.paths("part/b/2*") and not w.paths("runs")


def test_a_hunt_notices_other_knobs(w: World) -> None:
    definition = w.last("kv/system.yaml")
    text = definition.read_text().rstrip() + " {sync}\n"
    definition.write_text(text + "knobs: {sync: [1, 2, 3]}")
    assert "changed" not in w.run("hunt ./kv --time 2m", PASSED).out
    definition.write_text(text + "knobs: {sync: [0]}")
    assert "the knobs" in w.run(f"hunt --resume {w.last('runs/hunts/kv-*')}", INSUFFICIENT).out


def test_a_crash_beside_a_canary_is_a_violation(w: World) -> None:
    w.keys["bugs"] = [bug(CRASH)]
    w.suite({"scenario": scenario("a-canary"), "canary": "replayed a response"})
    assert CRASH in w.run(ROWS, VIOLATION).out
    for report in "summary.md", "junit.xml":
        assert "signal 11" in w.last(f"runs/gates/*/{report}").read_text()
    w.write("kv/known-findings.yaml", [{"signature": CRASH, "link": "issue-1"}])
    assert w.run(f"{ROWS} --format json", PASSED).json["findings"][0]["state"] == "known"


def test_a_crash_after_a_rollback_is_a_suspect(w: World) -> None:
    gate = w.run("gate ./kv --format json", PASSED, bugs=[bug(CRASH, "data-rollback")]).json
    assert [s["signature"] for s in gate["suspects"]] == [CRASH]


def test_a_later_fault_excuses_no_finding_of_a_killed_part(w: World) -> None:
    w.write("kv/known-findings.yaml", [{"signature": CRASH, "link": "1", "faults": ["pause"]}])
    w.suite(scenario("a", "kill", "kill", "pause"))
    w.run(f"{ROWS} --part 1/1", VIOLATION, bugs=[bug(CRASH, "kill")])
    forget_results(w)
    merge(w, VIOLATION, "known only after pause")


def test_a_violation_of_an_older_build_adds_no_opportunity(w: World) -> None:
    w.keys["at_risk"] = {"stale_read": {}, "crash": {}}
    two_rows(w)
    w.run(f"{ROWS} --part 1/2", VIOLATION, bugs=[bug("stale_read")])
    w.rebuild()
    own = w.run(f"{ROWS} --part 2/2 --format json", PASSED).json["properties"]
    merged = w.run("merge runs -o merged --format json", VIOLATION).json["properties"]
    assert merged[0]["state"] == "violated"
    assert merged[1]["opportunities"] == own[1]["opportunities"] > 0, merged


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
