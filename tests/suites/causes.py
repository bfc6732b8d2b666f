#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A shrink finds the simplest explanation and the settings that it needs, under simulation."""
import sys

sys.dont_write_bytecode = True
from simulated import (HERE, INSUFFICIENT, KILLED, PASSED, UNKNOWN, VIOLATION, Json,  # noqa: E402
                       World, bug, run_tests, scenario)
sys.path.insert(0, str(HERE / "../lib"))
import host  # noqa: E402

LOST = "set-full: lost"
KNOBS = "knobs: {threads: [1, 2], cache: [64, 4], mode: [safe, fast], tick: [900, 90]}\n"
UNLINK = {"file": "*.wal", "operation": "unlink", "when": "after"}
CHANGED = {"name": "./kv", "knobs": {"threads": 2, "cache": 4, "mode": "fast", "tick": 90}}


def fail(w: World, plan: Json, model: Json) -> None:
    w.append("kv/system.yaml", KNOBS + "timeouts: [tick]\n")
    w.keys["bugs"] = [model]
    w.write("run.yaml", plan)
    w.run("run run.yaml --clients 1", VIOLATION, bugs=[model | {"probability": 1, "without": {}}])


def shrink(w: World) -> Json:
    return w.run("shrink --time 10m --format json", PASSED).json


def needed(report: Json) -> list[str]:
    return [item["setting"] for item in report["settings"] if item["needed"]]


def saved(w: World) -> str:
    lines = w.last("runs/shrinks/*/shrunk.yaml").read_text().splitlines()
    return "\n".join(line for line in lines if not line.startswith("#"))


def walk(w: World, *faults: str) -> Json:
    w.keys["episode_ms"] = 1000
    entries = [{"fault": fault, "duration": "100ms", "on": {"episode": f"e{i}"}}
               for i, fault in enumerate(faults)]
    return scenario("walk", window_s=20) | {"nemesis": {"start_after": "0s", "faults": entries}}


def test_needless_knobs_get_their_defaults_across_a_resume(w: World) -> None:
    fail(w, scenario("knobs", "pause", "kill") | {"system": CHANGED},
         bug(LOST, "kill") | {"settings": {"threads": 2}})
    w.run("shrink", KILLED, mishap="kill", after=90)
    out = w.run("shrink --resume last", PASSED).out
    assert "\nneeds   threads=2 (0 of " in out and "keeps" not in out, out
    assert [name for name in CHANGED["knobs"] if name in saved(w)] == ["threads", "tick"]


def test_two_knobs_may_be_needed(w: World) -> None:
    fail(w, scenario("knobs", "kill") | {"system": CHANGED},
         bug(LOST, "kill") | {"settings": {"threads": 2, "mode": "fast"}})
    assert needed(shrink(w)) == ["threads=2", "mode=fast"]


def test_sizes_and_knobs_of_restarts_are_settings_too(w: World) -> None:
    w.append("kv/system.yaml", "changeable: [threads, cache]\nvalue_bytes_max: 4096\n"
             "env: {OPTIONS: '{threads} {cache}'}\n")
    plan = scenario("drawn", "kill")
    plan["workload"]["value_bytes"] = 4096
    plan["nemesis"]["faults"][0]["knobs"] = {"threads": 2, "cache": 4}
    fail(w, plan, bug(LOST, "kill") | {"settings": {"cache": 4}})
    assert needed(shrink(w)) == ["cache=4 at a restart"]
    assert "value_bytes" not in saved(w) and "threads" not in saved(w)
    report = w.run(f"shrink '{w.trials()[0]['bundle']}' --format json", PASSED,
                   bugs=[bug(LOST, "kill") | {"settings": {"value_bytes": 4096}}]).json
    assert needed(report) == ["value_bytes=4096"] and "knobs" not in saved(w)


def test_empty_knobs_stay_beside_a_needed_change(w: World) -> None:
    w.append("kv/system.yaml", "changeable: [cache]\nenv: {CACHE: '{cache}'}\n")
    plan = scenario("back", "stop", "kill")
    for entry, knobs in zip(plan["nemesis"]["faults"], [{}, {"cache": 4}]):
        entry["knobs"] = knobs
    fail(w, plan, bug(LOST, "stop", "kill") | {"settings": {"cache": 4}})
    assert needed(shrink(w)) == ["cache=4 at a restart"] and "knobs: {}" in saved(w)


def test_an_untested_knob_is_not_called_needed(w: World) -> None:
    fail(w, scenario("knobs", "kill") | {"system": CHANGED}, bug(LOST, "kill"))
    out = w.run("shrink", INSUFFICIENT, mishap="interrupt", after=30).out
    assert "\nkeeps   cache=4 (not tested" in out and "\nneeds" not in out, out


def test_a_narrow_race_needs_only_its_last_fault_repeated(w: World) -> None:
    fail(w, walk(w, "pause", "stop", "partition", "kill"),
         bug(LOST, "kill", probability=0.1) | {"each_time": True})
    report = shrink(w)
    assert report["needs"] == ["kill"] and report["odds"]["failed"] >= 9, report
    assert "episode" not in saved(w)


def test_a_loss_is_tried_at_an_early_acknowledgement(w: World) -> None:
    fail(w, scenario("early", "pause", "kill"),
         bug(LOST, "kill") | {"anomaly": "lost write", "without": {"early_ack": 0}})
    assert shrink(w)["needs"] == ["kill"] and "early_ack: write" in saved(w)


def test_a_walk_becomes_plain_faults(w: World) -> None:
    fail(w, walk(w, "pause", "stop", "pause", "pause", "pause", "kill"), bug(LOST, "stop", "kill"))
    assert shrink(w)["needs"] == ["stop", "kill"] and "episode" not in saved(w)
    w.run(f"run '{w.last('runs/shrinks/*/shrunk.yaml')}'", VIOLATION)


def narrow(moment: Json, *needs: str, by_chance: float = 0.02) -> Json:
    return bug(LOST, *needs) | {"moment": moment, "without": {"aimed": by_chance}}


def test_a_crash_is_aimed_at_its_file_operation_across_a_resume(w: World) -> None:
    fail(w, scenario("timed", "pause", "kill", "kill", "stop", "kill"), narrow(UNLINK, "kill"))
    w.run("shrink", KILLED, mishap="kill", after=40)
    out = w.run("shrink --resume last", PASSED).out
    assert "just after the primary deletes *.wal: kill of that node" in " ".join(out.split()), out
    assert "\nfails   10 of 10 runs" in out and "repeats" not in out, out
    assert saved(w).count("fault: ") == 1
    w.run(f"run '{w.last('runs/shrinks/*/shrunk.yaml')}'", VIOLATION)


def test_a_crash_is_aimed_at_its_log_line(w: World) -> None:
    fail(w, scenario("timed", "pause", "kill"), narrow({"log": "sent snapshot #"}, "kill"))
    assert shrink(w)["odds"]["failed"] == 10 and "sent snapshot #" in saved(w)


def shrink_to_message(w: World, side: str, after: str) -> str:
    vote = {"net": "message", "side": side, "bytes": 57, "after": after}
    fail(w, scenario("timed", "pause", "kill"), narrow(vote, "kill"))
    out = w.run("shrink", PASSED).out
    assert "\nfails   10 of 10 runs" in out, out
    return " ".join(out.split())


def test_a_sender_crashes_at_its_message(w: World) -> None:
    out = shrink_to_message(w, "sender", "0ms")
    assert "the primary sends a message of about 57 bytes: kill of that node" in out, out


def test_a_receiver_crashes_with_the_delay_that_it_had(w: World) -> None:
    out = shrink_to_message(w, "receiver", "2ms")
    assert "2 ms after the primary receives a message of about 57 bytes: kill" in out, out


def test_full_load_brings_a_late_crash_point_sooner(w: World) -> None:
    point = {"crash_point": "rename *.wal"}
    plan = scenario("late", "pause", "kill", window_s=60)
    plan["workload"]["rate"] = 20
    plan["nemesis"]["faults"][1] = {"fault": "kill", "target": "event", "duration": "1ms",
                                    "on": point}
    fail(w, plan, bug(LOST, "kill") | {"moment": point})
    w.keys["bugs"][0]["without"] = {"aimed": 0, "full_load": 0}
    assert shrink(w)["needs"] == ["kill"] and "rate: 0" in saved(w), saved(w)


def test_an_aimed_crash_keeps_the_earlier_fault_that_it_needs(w: World) -> None:
    fail(w, scenario("timed", "pause", "pause", "stop", "pause", "kill"),
         narrow(UNLINK, "stop", "kill"))
    report = shrink(w)
    assert report["needs"] == ["stop", "kill"] and "unlink" in saved(w), report


def test_a_needless_aim_goes_again(w: World) -> None:
    fail(w, scenario("timed", "pause", "kill"), narrow(UNLINK, "kill", by_chance=1))
    assert shrink(w)["needs"] == ["kill"] and "file" not in saved(w)


def test_a_sequence_is_told_in_plain_words(w: World) -> None:
    plan = scenario("labels", "stop", window_s=8)
    plan["nemesis"]["faults"] = [
        {"fault": "stop", "label": "a15", "duration": "1s", "on": {"event": "ok"}},
        {"fault": "kill", "target": "one-backup", "label": "b15", "duration": "1s",
         "on": {"fault": "a15", "step": "healed"}}]
    fail(w, plan, bug(LOST, "stop", "kill"))
    out = w.run("shrink", PASSED).out
    assert "when fault 1 ends: kill of a backup, for " in out and "[b15]" not in out, out


def shrink_until_confirming(w: World) -> None:
    """Interrupts a shrink that has a result, and none of the runs that confirm it."""
    fail(w, scenario("fades", "pause", "kill"), bug(LOST, "kill"))
    w.run("shrink --lanes 1", PASSED)
    path = w.last("runs/shrinks/*/shrink.json")
    state = w.load("runs/shrinks/*/shrink.json")
    w.write(str(path), state | {"state": "interrupted", "answers": state["answers"][:-10]})
    path.with_name("ledger.jsonl").unlink()


def test_a_result_that_never_fails_is_not_offered(w: World) -> None:
    shrink_until_confirming(w)
    spent_s = w.load("runs/shrinks/*/shrink.json")["spent_ms"] // 1000
    out = w.run(f"shrink --resume last --lanes 1 --time {spent_s + 12}s", INSUFFICIENT, bugs=[]).out
    assert "the original scenario" in out and "repro.sh" in out and "fails   0" not in out, out
    assert not w.paths("runs/shrinks/*/shrunk.yaml")


def test_a_result_that_fails_less_often_than_the_original_is_not_offered(w: World) -> None:
    shrink_until_confirming(w)
    weak = bug(LOST, "kill") | {"without": {"repeats": 0.4}}
    out = " ".join(w.run("shrink --resume last", UNKNOWN, bugs=[weak]).out.split())
    assert "the original scenario, since it fails more often" in out, out
    assert not w.paths("runs/shrinks/*/shrunk.yaml")


def test_a_hunt_names_the_knob(w: World) -> None:
    w.append("kv/system.yaml", KNOBS)
    out = w.run("hunt ./kv --time 30m --nemesis kill --max-findings 1", VIOLATION,
                bugs=[bug(LOST, "kill") | {"settings": {"threads": 2}}]).out
    assert w.load("runs/hunts/*/hunt.json")["findings"][0]["settings"] == ["threads=2"]
    assert "needs      threads=2: " in out, out


def test_a_hunt_stalls_threads_if_the_system_tolerates_pauses(w: World) -> None:
    w.run("hunt ./kv --time 10m --max-findings 1 --no-shrink", VIOLATION,
          bugs=[bug(LOST, "thread-stall")])


def test_a_hunt_gives_up_stalls_that_the_nodes_forbid(w: World) -> None:
    done = w.run("hunt ./kv --nemesis pause --time 3m", PASSED, harmless_faults=["thread-stall"])
    assert "without thread-stall" in done.err
    assert all(f["fault"] == "pause" for t in w.trials()[-6:] for f in t["faults"])


def test_a_hunt_caps_the_rate_of_retry_pressure(w: World) -> None:
    w.run("hunt replica --workload retry_pressure --nemesis kill --time 1m --strategy swarm")
    options = [t["options"] for t in w.trials() if t["scenario"] == "trial"]
    assert max(float(words[words.index("--rate") + 1]) for words in options) == 120


if __name__ == "__main__":
    host.need("fuse")
    sys.exit(run_tests(globals()))
