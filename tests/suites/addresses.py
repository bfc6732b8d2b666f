#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs, gates and hunts move the nodes of a system that declares it, and of no other."""
import sys

sys.dont_write_bytecode = True
from simulated import PASSED, USAGE, VIOLATION, World, bug, run_tests  # noqa: E402

SYSTEM = {"name": "kv", "client": "false", "capabilities": ["register"], "ports": [1],
          "status": True, "start": "server"}
DECLARED = {"tolerates": ["crash", "power", "pause", "partition", "address"]}
BUGS = [bug("linearizable: register, lost write", "address-change")]
COMMANDS = ["gate ./kv ci", "hunt ./kv --time 5m"]


def moves(w: World, options: str = "") -> int:
    plan = w.run(f"plan ./kv {options} --format json", PASSED).json
    return sum(f["fault"] == "address-change" for f in plan["faults"])


def test_a_declared_class_is_tested(w: World) -> None:
    w.write("kv/system.yaml", SYSTEM | DECLARED)
    assert moves(w)
    rows = w.run("plan ./kv nightly", PASSED).out
    assert all(f"-moved-{name} " in rows for name in ["n1", "n2", "n3", "cluster"]), rows
    assert "-moved-n1 " in w.run("plan ./kv ci", PASSED).out
    for command in COMMANDS:
        w.run(command, PASSED)
    for command in COMMANDS:
        w.run(command, VIOLATION, bugs=BUGS)


def test_other_systems_move_only_on_request(w: World) -> None:
    w.write("kv/system.yaml", SYSTEM)
    assert not moves(w, "--nemesis all")
    assert moves(w, "--nemesis address")
    for command in COMMANDS:
        w.run(command, PASSED, bugs=BUGS)


def test_impossible_moves_are_refused(w: World) -> None:
    w.write("kv/system.yaml", SYSTEM)
    assert "two or more" in w.run("plan ./kv --nemesis address-change:swap=true", USAGE).err
    assert "host names" in w.run("plan replica --nemesis address-change", USAGE).err


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
