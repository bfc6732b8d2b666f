#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""boots.py: where a gate's time goes on machines that boot slowly."""
import json
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
from machines import LOST  # noqa: E402
from simulated import (HERE, KILLED, PASSED, ROWS, VIOLATION, Json, World, bug,  # noqa: E402
                       run_tests, scenario)

SLOW: Json = {"boot_ms": 55_000, "setup_ms": 125_000, "lanes": 1}


def gate_time(w: World, words: str, **keys: Json) -> Json:
    shutil.rmtree(w.home / "runs", ignore_errors=True)
    w.run(f"gate ./kv {words}", PASSED, **SLOW | keys)
    gate = w.last("runs/gates/*/gate.json").parent
    return json.loads(subprocess.check_output([HERE / "../bench/bench-gate-time", gate, "--json"]))


def test_a_short_nightly_in_four_lanes_keeps_its_budget(w: World) -> None:
    """With the times of a real KubeVirt, where its power row took 640 s."""
    w.tolerate("crash, pause, power, clock")
    time = gate_time(w, "nightly --provider kubevirt --nodes 1 --lanes 4 --budget 5m",
                     boot_ms=35_000, setup_ms=60_000)
    assert time["seconds"] <= 1.2 * time["budget_s"], time
    assert w.load("runs/gates/*/gate.json")["promises"][0]["cells"]["power"]["state"] == "proven"


def test_a_budget_counts_boots_and_set_up(w: World) -> None:
    w.tolerate("power, clock")
    for words in ("nightly --provider kubevirt --budget 14m --only '*-power'",
                  "release-gate --provider libvirt --budget 20m --only '*-combined'",
                  "smoke --provider local,libvirt --budget 15m"):
        time = gate_time(w, words)
        assert time["boot_share"] > 0 and time["seconds"] <= 1.2 * time["budget_s"], time


def test_a_nightly_on_slow_machines_serves_between_reboots(w: World) -> None:
    w.tolerate("crash, pause, partition, power, clock, network, disk")
    for provider in "kubevirt", "libvirt":
        time = gate_time(w, f"nightly --provider {provider}")
        assert time["load_share"] >= 2 * time["boot_share"], time
        steps = w.last("runs/kv-register-power/*/faults.jsonl").read_text().splitlines()
        begins, ends = ([s["time_ns"] / 1e6 for s in map(json.loads, steps) if s["stage"] == stage]
                        for stage in ("injected", "proved_healed"))
        assert len(begins) >= 4
        assert all(b - e >= 2 * SLOW["boot_ms"] for b, e in zip(begins, [0, *ends]))


def test_machines_of_this_host_get_the_lanes_that_it_carries(w: World) -> None:
    def seconds(provider: str, lanes: int) -> float:
        return w.run(f"gate ./kv --provider {provider}", PASSED, boot_ms=3000, lanes=lanes).seconds

    w.tolerate("crash, pause, partition")
    assert seconds("libvirt", 4) < 0.6 * seconds("libvirt", 1)
    assert seconds("kubevirt", 4) > 0.8 * seconds("kubevirt", 1)
    assert "chooses its lanes" in w.run("plan ./kv ci --provider libvirt", PASSED).out


def test_a_long_gate_boots_a_kernel(w: World) -> None:
    """The other faults of the class restore a saved guest."""
    w.tolerate("power")
    for suite in "nightly", "release-gate":
        gate_time(w, f"{suite} --provider libvirt --only '*-power'", boot_ms=3000, setup_ms=9000)
        assert "vm-reset" in w.last("runs/kv-register-power/*/faults.jsonl").read_text()


def first_phases(w: World) -> list[str]:
    return [t["phases"][0]["phase"] for t in w.trials() if t["scenario"] != "calibration"]


def test_rows_share_machines_and_nothing_else(w: World) -> None:
    w.tolerate("crash, pause, power")
    w.run("gate ./kv --provider libvirt", PASSED, **SLOW)
    # The canary has the machines of the calibration, with a larger disk.
    assert first_phases(w)[:4] == ["reset", "provision", "reset", "reset"]
    for row in w.load("runs/gates/*/gate.json")["rows"]:
        attempt, = row["attempts"]
        manifest = w.load(f"runs/{row['scenario']}/*/manifest.json")
        load, = (p["duration_ns"] for p in manifest["phases"] if p["phase"] == "load")
        assert manifest["seed"] == attempt["seed"]
        assert load == row["window_ns"] or row.get("class") == "combined"
        assert attempt["log"].endswith(f"row-{row['number']:03}-1.log")


def test_the_first_row_has_the_machines_of_the_calibration(w: World) -> None:
    for providers in "kubevirt", "libvirt,local":
        for only, phases in ("*-canary", ["reset"]), ("*-register-@(crash|pause)", ["reset"] * 2):
            (w.home / "world.yaml.truth").unlink(missing_ok=True)
            w.run(f"gate ./kv --provider {providers} --only '{only}'", **SLOW)
            assert first_phases(w)[:len(phases)] == phases, (providers, only, first_phases(w))
    assert not w.paths("runs/gates/*/calibration*")


def test_no_row_gets_the_machines_of_one_that_broke(w: World) -> None:
    w.run("gate ./kv --provider libvirt --only '*-@(crash|pause)'", **SLOW,
          broken_workload="register")
    assert first_phases(w) == ["provision"] * 4


def test_no_row_gets_a_disk_that_may_be_damaged(w: World) -> None:
    faults = "power-cut", "disk-lying-flush", "kill", "disk-error", "clock-bump", "pause"
    w.suite(*(scenario(f"row{i}", fault) | {"provider": "libvirt"}
              for i, fault in enumerate(faults)))
    w.run(f"{ROWS} --provider libvirt", PASSED, **SLOW)
    assert first_phases(w) == ["provision", "reset"] * 3


def test_a_killed_gate_loses_no_finding_on_reused_machines(w: World) -> None:
    gate = "gate ./kv --provider libvirt --only '*-@(crash|pause)'"
    w.keys |= {"bugs": [bug(LOST, "pause") | {"scenario": "kv-register-pause"}], "boot_ms": 5000,
               "lanes": 1}
    for after in range(w.run(gate, VIOLATION).writes - 14, 1000):
        shutil.rmtree(w.home / "runs")
        if w.run(gate, KILLED, VIOLATION, mishap="kill", after=after).status != KILLED:
            break
        w.run(f"gate --resume {w.last('runs/gates/*/gate.json').parent}", VIOLATION)
        assert len(w.paths("runs/kv-register-pause/*/manifest.json")) == 1


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
