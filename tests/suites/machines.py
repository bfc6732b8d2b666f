#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""machines.py [NAME...]: which faults gates and hunts take from each provider."""
import json
import re
import shutil
import sys

sys.dont_write_bytecode = True
from simulated import INSUFFICIENT, PASSED, VIOLATION, Json, World, bug, run_tests  # noqa: E402

HOSTS = {"hosts": ["a.invalid", "b.invalid", "c.invalid"]}
SWITCH = {"power_off": "true", "power_on": "true"}
SWITCHED = HOSTS | SWITCH | {"allow": ["clock", "power"]}
LOST = "linearizable: lost write"


def planned_rows(w: World, words: str) -> list[Json]:
    shutil.rmtree(w.home / "runs", ignore_errors=True)
    w.run(f"gate {words}", mishap="kill", after=1)
    return w.load("runs/gates/*/gate.json")["rows"]


def machine_faults(rows: list[Json]) -> str:
    return " ".join(sorted({*re.findall(r'"fault": "vm-([a-z-]+)"', json.dumps(rows))}))


def test_classes_take_the_faults_that_the_settings_permit(w: World) -> None:
    w.tolerate("pause, partition, power, clock")
    for provider, settings, expected in [
            ("local", {}, ""),
            ("libvirt", {}, "kill link-down pause reset"),
            ("ssh", HOSTS | {"allow": ["clock"]}, ""),
            ("ssh", SWITCHED, "kill"),
            ("kubevirt", {}, "evict kill pause reset unplug"),
            ("kubevirt", {"disk": "scratch"}, "pause reset unplug"),
            ("kubevirt", {"disk": "shared"}, "evict kill migrate pause reset unplug")]:
        w.write(f"{provider}.yaml", settings)
        rows = planned_rows(w, f"./kv smoke --provider {provider}")
        assert machine_faults(rows) == expected, (provider, settings, machine_faults(rows))
        assert all(row["state"] == "waiting" for row in rows)


def test_a_libvirt_daemon_has_no_disk_server(w: World) -> None:
    w.tolerate("power")
    rows = planned_rows(w, "./kv --provider libvirt --uri qemu:///session")
    assert machine_faults(rows) == "kill reset" and "power-cut" not in json.dumps(rows)


def test_no_machine_is_paused_under_a_system_that_trusts_its_clock(w: World) -> None:
    hunt = "hunt ./kv --provider libvirt --time 5m --no-shrink --fresh"
    w.keys["bugs"] = [bug(LOST, "vm-pause")]
    w.tolerate("pause")
    w.run("gate ./kv smoke --provider libvirt", PASSED)
    w.run(hunt, PASSED)
    w.run(f"{hunt} --nemesis vm-pause", VIOLATION)
    w.tolerate("pause, clock")
    w.run("gate ./kv smoke --provider libvirt", VIOLATION)
    w.run(hunt, VIOLATION)


def test_a_power_switch_finds_lost_writes(w: World) -> None:
    hunt = "hunt ./kv --provider ssh --time 2m --no-shrink"
    w.keys["bugs"] = [bug(LOST, "vm-kill")]
    w.tolerate("crash, power")
    w.write("ssh.yaml", HOSTS)
    assert "'power_off'" in w.run("gate ./kv --provider ssh", INSUFFICIENT).out
    assert "power" in w.run(f"{hunt} --format json").json["never_ran"]
    w.write("ssh.yaml", SWITCHED)
    w.run("gate ./kv --provider ssh", VIOLATION)
    w.run(hunt, VIOLATION)


def test_faults_of_a_whole_host_need_permission(w: World) -> None:
    """The planted bugs show if such a fault is injected. The system declares no class."""
    system = w.last("kv/system.yaml")
    system.write_text(re.sub("tolerates: .*", "", system.read_text()))
    for missing, fault, other in ("power", "vm-kill", "clock"), ("clock", "clock-bump", "power"):
        w.keys["bugs"] = [bug(LOST, fault)]
        w.write("ssh.yaml", HOSTS | SWITCH | {"allow": [other]})
        advice = f"add '{missing}' to 'allow'"
        assert advice in w.run("gate ./kv ci --provider ssh", INSUFFICIENT).out
        assert fault not in json.dumps(w.load("runs/gates/*/gate.json")["rows"])
        assert advice in w.run("hunt ./kv --provider ssh --time 2m", INSUFFICIENT).out
        w.run(f"gate ./kv ci --provider ssh --nemesis crash,{other}", PASSED)
        w.write("ssh.yaml", SWITCHED)
        w.run(f"gate ./kv ci --provider ssh --output {missing}", VIOLATION)


def test_the_relay_has_the_faults_of_clients(w: World) -> None:
    w.tolerate("crash, partition, network")
    w.write("ssh.yaml", HOSTS)
    for provider in "ssh", "kubevirt":
        w.keys["bugs"] = []
        plans = json.dumps(planned_rows(w, f"./kv nightly --provider {provider}"))
        assert {*re.findall(r'"fault": "(net-[a-z-]+)"', plans)} \
            == {"net-drop", "net-drop-response", "net-loss", "net-reset"}
        w.keys["bugs"] = [bug(LOST, "net-drop-response")]
        w.run(f"gate ./kv smoke --provider {provider}", VIOLATION)
        w.run(f"hunt ./kv --provider {provider} --time 2m --no-shrink --nemesis lost-response",
              VIOLATION)


def test_the_release_gate_of_the_replica_has_its_nightly(w: World) -> None:
    w.write("ssh.yaml", SWITCHED)
    for provider, power in ("libvirt", "power-cut"), ("ssh", "kill"), ("kubevirt", "kill"):
        nightly, release = (planned_rows(w, f"{suite} --provider {provider}")
                            for suite in ("nightly", "release-gate"))
        assert [(r["scenario"], r["bug"]) for r in nightly] \
            == [(r["scenario"], r["bug"]) for r in release]
        assert all(row["state"] == "waiting" for row in nightly + release)
        assert not any(row["shortened"] for row in release)
        assert any(r["bug"] == "no-fsync" and r["scenario"].endswith(power) for r in release)
    w.write("ssh.yaml", HOSTS)
    assert any("'power_off'" in (row["blocked"] or "")
               for row in planned_rows(w, "nightly --provider ssh"))


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
