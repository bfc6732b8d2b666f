#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Results that do not belong together make no pass: gates and merges under simulation."""
import sys

sys.dont_write_bytecode = True
from simulated import (INSUFFICIENT, PASSED, ROWS, VIOLATION, World, attempt, bug,  # noqa: E402
                       print_point, scenario)

CRASH = "unexpected_exit: kv, signal 11"


def two_rows(w: World) -> None:
    w.suite(scenario("a", "kill"), scenario("b"))


def both_parts(w: World, status: int) -> None:
    for index in 1, 2:
        w.run(f"{ROWS} --part {index}/2", status)


def merge(w: World, status: int, text: str = "", dirs: str = "runs") -> None:
    out = w.run(f"merge {dirs} -o merged", status).out
    assert text in out, out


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
    merge(w, INSUFFICIENT, "has another")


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
    ledger = w.last("runs/gates/*/ledger.jsonl")
    ledger.write_text(ledger.read_text().splitlines(True)[0])
    w.write(str(ledger.with_name("gate.json")),
            w.load("runs/gates/*/gate.json") | {"state": "running", "findings": []})
    merge(w, VIOLATION, "known only after pause")


def main() -> int:
    tests = [test for name, test in globals().items() if name.startswith("test_")]
    failed = False
    for number, test in enumerate(tests, 1):
        problems = attempt(test, number)
        print_point(number, test, problems)
        failed |= bool(problems)
    print(f"1..{len(tests)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
