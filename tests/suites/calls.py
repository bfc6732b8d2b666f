#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The faults that runs, gates and hunts choose for a system with a downstream service."""
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from simulated import PASSED, USAGE, VIOLATION, Json, World, bug, run_tests  # noqa: E402


def describe(w: World, downstream: Json, **more: Json) -> None:
    w.write("kv/system.yaml", {
        "name": "kv", "client": "false", "capabilities": ["jobs", "register"], "start": "server",
        "roles": {"db": {"ports": [1]}, "api": {"ports": [2], "clients": True}, "worker": {}},
        "downstream": downstream, **more})


def planned(w: World, words: str, status: int = PASSED) -> str:
    done = subprocess.run([os.environ["ORDEAL_BUILDDIR"] + "/ordeal", "plan", w.home / "kv",
                           *words.split()], text=True, capture_output=True, check=False)
    assert done.returncode == status, done.stderr
    return done.stdout or done.stderr


def test_a_run_begins_calm_and_outlasts_the_lease(w: World) -> None:
    describe(w, {"lease": "30s"})
    plan = planned(w, "")
    assert re.search(r"^ +2 +at +16\.0 s +downstream-drop-response all", plan, re.M), plan
    assert "pause event for 37.5 s, on call effect" in plan
    assert re.search(r"load .*none.*\n.*kill all of db for 37\.5 s\n"
                     r".*downstream-slow all rate=1 .*\n.*backlog.*\n.*usual.*\s*$", plan), plan


def test_the_silence_before_an_outage_reaches_into_it(w: World) -> None:
    describe(w, {"lease": "5s"})
    found = re.search(r"at +([\d.]+) s +load rate=none for ([\d.]+) s\n.*at +([\d.]+) s +kill all",
                      planned(w, ""))
    assert found
    silent_s, length_s, killed_s = map(float, found.groups())
    assert (killed_s - silent_s, silent_s + length_s - killed_s) == (10, 3)


def test_the_users_window_and_classes_hold(w: World) -> None:
    describe(w, {"lease": "4h"}, tolerates=["pause"])
    plan = planned(w, "--time 40s")
    assert " 40 s" in plan and "pause event for 2.0 s, on call effect" in plan
    assert "kill" not in plan and "downstream-" not in plan
    assert "call effect" not in planned(w, "--workload register")


def test_a_short_run_has_each_error_and_then_a_kill(w: World) -> None:
    describe(w, {"lease": "4s"})
    plan = planned(w, "--time 25s")
    assert re.search(r"drop-response.*\n.*503.*\n.*429.*\n.*kill event.*on call effect", plan), plan


def test_a_gate_aims_at_the_workload_with_calls(w: World) -> None:
    describe(w, {"lease": "5s"})
    rows = re.findall(r"kv-(\w+-(?:calls-\w+|downstream))", planned(w, "smoke"))
    assert sorted(rows) == ["jobs-calls-crash", "jobs-calls-downstream", "jobs-calls-partition",
                            "jobs-calls-pause", "jobs-downstream"], rows


def test_a_short_hunt_has_them(w: World) -> None:
    describe(w, {"lease": "5s"})
    w.run("hunt ./kv --workload jobs --time 5m --lanes 1", VIOLATION, names_primary=False,
          bugs=[bug("duplicate_effect", "downstream-drop-response")])
    faults = {(f["fault"], (f["healed_ns"] - f["injected_ns"]) / 1e9)
              for trial in w.trials() for f in trial["faults"]}
    assert {("pause", 8), ("kill", 0.1), ("kill", 10), ("net-drop", 8)} <= faults, faults


def test_mistakes_are_named(w: World) -> None:
    assert "'downstream' service" in planned(w, "--nemesis downstream-error", USAGE)
    for keys, text in ({"job": "order"}, "/FIELD"), ({"concurrency": 2}, "needs 'lane'"):
        describe(w, keys)
        assert text in planned(w, "", USAGE)


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
