#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What gates and hunts say about functions, and in which order hunts hold them."""
import json
import sys

sys.dont_write_bytecode = True
from simulated import PASSED, VIOLATION, Json, World, bug, run_tests  # noqa: E402

START, PRIMARY, BACKUP, FAULT = 1, 2, 4, 8
FLAGS = {"main": START, "apply": PRIMARY | BACKUP, "commit": PRIMARY, "recover": FAULT, "roll": 0}


def describe(w: World, apply_size: int = 8) -> None:
    w.write("kv/system.yaml", {
        "name": "kv", "client": "false", "capabilities": ["register"], "ports": [1],
        "status": True, "tolerates": ["crash", "pause", "partition", "network"], "start": "server"})
    record = w.home / "functions"
    record.mkdir(exist_ok=True)
    (record / "7.flags").write_text(f"7 {''.join(chr(64 + f) for f in FLAGS.values())}\n")
    (record / "7.tsv").write_text(f"ordeal-functions-1\t7\t{len(FLAGS)}\tserver\n" + "".join(
        f"{i}0\t{apply_size if name == 'apply' else 8}\t0\t{i}\t{name}\tlog.c\t/src/log.c"
        + "\t99" * (name == "commit") + "\n" for i, name in enumerate(FLAGS, 1)))


def held(w: World) -> list[list[Json]]:
    """Returns the faults at functions in each trial of the source."""
    records = map(json.loads, w.last("runs/hunts/*-*/ledger.jsonl").read_text().splitlines())
    return [[f for f in r["definition"]["nemesis"]["faults"] if "on" in f]
            for r in records if r.get("source") == "holds" and "definition" in r]


def names(faults: list[Json]) -> list[str]:
    return list(dict.fromkeys(f["on"]["function"] for f in faults))


def test_a_gate_reports_functions(w: World) -> None:
    describe(w)
    w.run("gate ./kv smoke", PASSED)
    gate = w.last("runs/gates/*-*/gate.json").parent
    line = "server: 1 of 5 never ran, and 1 ran only under faults"
    assert line in (gate / "summary.md").read_text() and line in (gate / "report.html").read_text()
    assert "FNDA:0,roll\n" in (gate / "functions/lcov.info").read_text()


def test_the_primary_comes_first_unless_code_has_changed(w: World) -> None:
    describe(w)
    w.run("hunt ./kv --time 10m", PASSED)
    depose, race = held(w)[:2]
    assert names(depose)[:2] == ["commit", "recover"]
    stall, cut = depose[:2]
    assert (stall["fault"], cut["fault"]) == ("thread-stall", "net-hold")
    assert stall["on"] == cut["on"] == {
        "function": "commit", "defined_in": "log.c:3", "node": "primary"}
    assert race[0]["on"]["unlock"] == 1
    assert set(names(sum(held(w), []))) == {"apply", "commit", "recover"}
    turns = json.loads(w.last("runs/hunts/*-*/holds.json").read_text())["turns"]
    describe(w, apply_size=9)
    w.run("hunt ./kv --time 10m", PASSED)
    assert names(held(w)[0])[0] == "apply"
    later = json.loads(w.last("runs/hunts/*-*/holds.json").read_text())["turns"]
    assert later["race 1 commit"] > turns["race 1 commit"]


def test_a_shrink_keeps_the_function(w: World) -> None:
    describe(w)
    w.keys["bugs"] = [bug("linearizable: stale read", "thread-stall") | {
        "moment": {"function": "commit", "unlock": 1}, "without": {"aimed": 0}}]
    w.run("hunt ./kv --time 30m", VIOLATION)
    scenario = w.last("runs/hunts/*-*/finding-1/scenario.yaml").read_text()
    assert "commit" in scenario and "recover" not in scenario
    assert "an unlock in commit (log.c:3)" in w.last("runs/hunts/*-*/summary.md").read_text()


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
