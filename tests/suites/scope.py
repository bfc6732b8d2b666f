#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Only the user narrows what a command must test before it passes."""
import re
import sys

sys.dont_write_bytecode = True
from simulated import (INSUFFICIENT, PASSED, ROWS, VIOLATION, World, bug, run_tests,  # noqa: E402
                       scenario)

NO_FSYNC = [bug("linearizable: lost write", "power-cut")]
HOSTS = {"hosts": ["a.invalid", "b.invalid", "c.invalid"]}


def edit(w: World, old: str, new: str) -> None:
    system = w.last("kv/system.yaml")
    system.write_text(system.read_text().replace(old, new))


def release_suite(w: World, *faults: str) -> None:
    w.suite(*(scenario(fault, fault) for fault in faults))
    w.write("rows.yaml", w.load("rows.yaml") | {"release": True})


def test_a_written_release_suite_needs_each_class(w: World) -> None:
    w.tolerate("crash, power")
    w.suite(scenario("kill", "kill"))
    w.run(ROWS, PASSED)
    release_suite(w, "kill")
    for words in ROWS, "gate ./rows.yaml":
        assert "not tested: power: no row" in w.run(words, INSUFFICIENT, bugs=NO_FSYNC).out
    w.run(f"{ROWS} --part 1/1 --output part", PASSED)
    w.run("merge part --output merged", INSUFFICIENT)
    release_suite(w, "kill", "power-cut")
    w.run(ROWS, PASSED)


def test_a_cut_that_keeps_all_data_is_too_little_for_a_release(w: World) -> None:
    w.tolerate("power")
    row = scenario("cut", "power-cut")
    row["nemesis"]["faults"][0]["policy"] = "keep"
    w.suite(row)
    w.run(ROWS, PASSED)
    w.write("rows.yaml", w.load("rows.yaml") | {"release": True})
    out = w.run(ROWS, INSUFFICIENT, at_risk={"durability": {}}).out
    assert "not tested: power (all nodes, dropping" in out


def test_a_written_release_suite_needs_each_workload(w: World) -> None:
    w.tolerate("crash")
    edit(w, "[register]", "[register, set]")
    release_suite(w, "kill")
    assert "not tested: set: no row" in w.run(ROWS, INSUFFICIENT).out


def test_no_budget_passes_a_server_without_fsync(w: World) -> None:
    edit(w, "tolerates:", "# tolerates:")
    statuses = {w.run(f"gate ./kv ci --budget {budget} --lanes 1 --output {budget}",
                      bugs=NO_FSYNC).status for budget in ("50s", "80s", "3m")}
    assert statuses == {INSUFFICIENT, VIOLATION}, statuses
    out = w.run("gate ./kv ci --budget 80s --lanes 1", INSUFFICIENT).out
    assert re.search("^not tested: .*power.*raise --budget", out, re.M), out
    w.run("gate --resume " + str(w.last("runs/gates/ci-*")) + " --budget 10m", PASSED)
    w.run("gate ./kv ci --budget 80s --lanes 1 --nemesis crash", PASSED)


def test_a_provider_narrows_no_default(w: World) -> None:
    edit(w, "tolerates:", "# tolerates:")
    w.write("ssh.yaml", HOSTS | {"allow": ["clock"]})
    for words in "gate ./kv --provider ssh", "hunt ./kv --provider ssh --time 4m":
        assert "not tested: power" in w.run(words, INSUFFICIENT).out
        w.run(f"{words} --nemesis crash,pause", PASSED)
    assert "vm-reset" in w.run("plan ./kv --provider kubevirt").out.replace("vm-kill", "vm-reset")


def test_a_first_draft_passes(w: World) -> None:
    edit(w, "tolerates:", "# tolerates:")
    for nodes in 1, 3:
        gate = w.run(f"gate ./kv --nodes {nodes} --format json", PASSED).json
        assert {one["class"] for one in gate["scope"] if "class" in one} == {
            "crash", "pause", "power", "clock", "network", *["partition"] * (nodes > 1)}
        w.run(f"hunt ./kv --nodes {nodes} --time 2m", PASSED)


def test_a_hunt_needs_time_for_each_class(w: World) -> None:
    edit(w, "tolerates:", "# tolerates:")
    assert "raise --time" in w.run("hunt ./kv --time 35s --lanes 1", INSUFFICIENT).out
    w.run("hunt ./kv --time 35s --lanes 1 --part 1/1 --output part", PASSED)
    w.run("merge part --output merged", INSUFFICIENT)
    w.run("hunt ./kv --time 35s --lanes 1 --nemesis kill", PASSED)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
