#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a gate must have tested before it claims a cell, and what it says before its end."""
import re
import sys

sys.dont_write_bytecode = True
from simulated import (INSUFFICIENT, PASSED, VIOLATION, Json, World, bug, run_tests,  # noqa: E402
                       scenario)

LOST = "linearizable: lost write"
CI = "gate ./kv ci --format json"
RELEASE = "gate ./rows.yaml --system ./kv --format json"
# Simulated faults reach no role, so its gates do not pass.
SERVICE = {"name": "kv", "client": "false", "capabilities": ["register", "counter"],
           "tolerates": ["crash", "pause", "partition", "clock"],
           "roles": {"db": {"start": "db", "ports": [1]},
                     "api": {"start": "api", "ports": [2], "count": 2, "clients": True}}}


def offer(w: World, *workloads: str) -> None:
    system = w.last("kv/system.yaml")
    system.write_text(system.read_text().replace("[register]", f"[{', '.join(workloads)}]"))


def cells(gate: Json) -> dict[tuple[str, str], str]:
    return {(one["workload"], name): cell["state"] for one in gate["promises"]
            for name, cell in one["cells"].items() if "untestable" not in cell}


def runs_of(w: World, ending: str) -> list[set[str]]:
    return [{one["name"] for one in trial["workloads"]} for trial in w.trials()
            if re.fullmatch(f"kv-[a-z]+-{ending}", trial["scenario"])]


def faults_of(trial: Json) -> list[str]:
    return [one["fault"] for one in trial["faults"]]


# Main kinds

def test_each_command_stops_a_daemon_gracefully(w: World) -> None:
    for words in "gate ./kv ci", "gate ./kv smoke", "hunt ./kv --time 3m":
        w.run(words, VIOLATION, bugs=[bug(LOST, "stop")])
    assert "stop all" in w.run("plan ./kv --workload register", PASSED).out


def test_kills_alone_do_not_earn_the_class_crash(w: World) -> None:
    w.keys["harmless_faults"] = ["stop"]
    for words in "gate ./kv ci", "gate ./kv ci --nemesis crash":
        assert "no fault of the kind 'stop'" in w.run(words, INSUFFICIENT).out
    w.run("gate ./kv ci --part 1/1 --output part")
    w.run("merge part --output merged", INSUFFICIENT)
    assert "crash (stop)" in w.run("hunt ./kv --time 3m", INSUFFICIENT).out
    w.run("hunt ./kv --time 1m --nemesis kill", PASSED)


def test_a_default_run_outlasts_the_timeouts_of_a_service(w: World) -> None:
    w.write("kv/system.yaml", SERVICE)
    assert re.search("pause all of db for 11", w.run("plan ./kv --workload counter", PASSED).out)


def test_only_a_schedule_meets_a_clock_fault_by_default(w: World) -> None:
    for keys in {}, {"tick": "/slot", "every": "2s"}:
        w.write("kv/system.yaml",
                SERVICE | {"capabilities": ["jobs"], "downstream": {"job": "/job"} | keys})
        assert ("clock-bump" in w.run("plan ./kv --workload jobs", PASSED).out) == bool(keys)


# Cells

def test_ci_tests_each_workload_under_each_class(w: World) -> None:
    offer(w, "register", "slots", "lease")
    w.tolerate("crash, pause, partition, clock")
    states = cells(w.run(CI, PASSED).json)
    assert {*states.values()} == {"proven"} and len(states) == 3 * 6 - 1, states
    out = w.run("gate ./kv ci", PASSED).out
    assert "untested" not in out and "n/a" in out, out
    w.run(CI, VIOLATION, bugs=[bug(LOST, "pause", "pause") | {"workload": "lease"}])


def test_small_knobs_only_add(w: World) -> None:
    w.append("kv/system.yaml", "knobs: {checkpoint: [1000, 1]}\n")
    for value in 1000, 1:
        w.run(CI, VIOLATION, bugs=[bug(LOST, "stop") | {"settings": {"checkpoint": value}}])
    gate = w.run(f"{CI} --only '*-@(canary|small-knobs-crash)'", PASSED).json
    assert cells(gate)["register", "crash"] == "partial"


def test_ci_runs_each_action_with_each_workload_that_allows_it(w: World) -> None:
    offer(w, "register", "set", "counter")
    w.append("kv/system.yaml",
             "actions: {snapshot: 'true', trim: {run: 'true', except: [register]}}\n")
    gate = w.run(CI, PASSED).json
    planned = {row["workload"]: [one.get("name") for one in row["definition"]["nemesis"]["faults"]]
               for row in gate["rows"] if row.get("source") == "each-action"}
    assert planned == {"register": ["snapshot", None], "set": ["snapshot", "trim", None],
                       "counter": ["snapshot", "trim", None]}, planned


def test_workloads_with_keys_share_runs_without_a_promise(w: World) -> None:
    offer(w, "register", "counter", "slots")
    w.run(CI, PASSED)
    assert sorted(runs_of(w, "pause"), key=len) == [{"slots"}, {"register", "counter"}]


def test_no_workload_repairs_the_way_to_a_store_for_another(w: World) -> None:
    w.write("kv/system.yaml", SERVICE | {"promises": ["independent_workloads"]})
    w.run(CI)
    for name in "crash", "pause", "partition", "outage-db-killed", "outage-db-paused":
        assert runs_of(w, name) == [{"register"}, {"counter"}], name
    assert runs_of(w, "clock") == [{"register", "counter"}]


def test_a_lease_with_tokens_meets_a_restart_while_nobody_holds_it(w: World) -> None:
    offer(w, "lease")
    w.append("kv/system.yaml", "tokens: fencing\n")
    assert "kv-lease-empty-restart" in w.run("plan ./kv ci", PASSED).out


def test_a_caller_stops_while_its_store_is_up(w: World) -> None:
    w.write("kv/system.yaml", SERVICE)
    rows = {row["scenario"]: row["definition"] for row in w.run(CI).json["rows"]}
    first = rows["kv-counter-crash"]["nemesis"]["flip_flop"]["faults"][:2]
    assert [(one["fault"], one["target"]) for one in first] == [
        ("stop", "all"), ("stop", "one of api")], first
    plan = w.run("plan ./kv --workload counter").out
    for fault in "stop", "kill", "pause":
        assert f"{fault} one of api" in plan, plan


# Slow things

def test_a_crash_follows_the_timers(w: World) -> None:
    w.run("gate ./kv --only '*-after-timers'", VIOLATION,
          bugs=[bug(LOST, "kill") | {"uptime_ms": 60000}])


def test_each_suite_outlasts_a_timer(w: World) -> None:
    for suite, seconds in ("ci", 60), ("smoke", 60), ("nightly", 300), ("release-gate", 600):
        w.run(f"gate ./kv {suite} --only '*-none'", VIOLATION,
              bugs=[bug(LOST) | {"uptime_ms": 1000 * seconds}])


def test_each_store_and_peer_has_a_long_outage(w: World) -> None:
    assert "longest  uptime 70 s, outage of a node 35 s" in w.run("gate ./kv", PASSED).out
    w.write("kv/system.yaml", SERVICE)
    rows = {row["scenario"]: row["definition"]["nemesis"]["faults"][0]["duration"]
            for row in w.run(CI).json["rows"] if row.get("source") == "long-outage"}
    assert rows == dict.fromkeys(
        [f"kv-{name}-outage-db-{how}" for name in ("register", "counter")
         for how in ("paused", "killed")] + ["kv-register-outage-one-api-isolated"], "35s"), rows


def test_rows_that_wait_run_beside_the_others(w: World) -> None:
    w.tolerate("crash, pause, partition, power, clock, network")
    others = w.run("gate ./kv --only '!(*-none|*-outage-*|*-after-timers)' --lanes 1",
                   PASSED).seconds
    assert w.run("gate ./kv", PASSED, lanes=1).seconds < others + 10
    assert w.run("gate ./kv --lanes 1", PASSED).seconds > others + 70 + 35


def test_no_budget_passes_without_the_long_rows(w: World) -> None:
    out = w.run("gate ./kv --budget 70s", INSUFFICIENT, lanes=16).out
    assert re.search("^not tested: .*none.*raise --budget", out, re.M), out


# Early words

def test_a_violation_is_printed_while_its_run_goes_on(w: World) -> None:
    err = w.run("gate ./kv", VIOLATION, bugs=[bug(LOST) | {"uptime_ms": 20000}]).err
    assert err.index(f"kv-register-none: found {LOST}") < err.index("none: violation"), err
    assert "canary: found" not in err
    err = w.run("gate ./kv", VIOLATION, bugs=[bug(LOST) | {"scenario": "calibration"}]).err
    assert err.index(f"calibration: found {LOST}") < err.index("measured "), err


def test_a_gate_stops_at_a_violation_and_can_go_on(w: World) -> None:
    words = f"{CI} --stop-on-violation"
    for index, one in enumerate([bug(LOST) | {"uptime_ms": 20000}, bug("availability: x", "stop"),
                                 bug(LOST) | {"scenario": "calibration"}]):
        stopped = w.run(f"{words} --output {index}", VIOLATION, bugs=[one])
        assert stopped.seconds < 40, (one, stopped.seconds)
        gate = w.run(f"gate --resume last --output {index} --format json", VIOLATION).json
        assert {row["state"] for row in gate["rows"]} == {"done"}


def test_neither_a_canary_nor_a_known_finding_stops_a_gate(w: World) -> None:
    w.run(f"{CI} --stop-on-violation", PASSED)
    w.write("kv/known-findings.yaml", [{"signature": LOST, "link": "x"}])
    w.run(f"{CI} --stop-on-violation", PASSED, bugs=[bug(LOST, "stop")])


def test_a_budget_that_cannot_suffice_is_named_first(w: World) -> None:
    err = w.run("gate ./kv nightly --provider libvirt --budget 2m", INSUFFICIENT, boot_ms=60000).err
    assert err.index("the budget cannot suffice") < err.index("calibrating"), err
    for seconds in range(40, 260, 20):
        done = w.run(f"gate ./kv --budget {seconds}s --lanes 1")
        assert done.err.count("cannot suffice") == (done.status != PASSED), (seconds, done.err)


# Retests

def release(w: World, fault: str) -> None:
    w.tolerate({"kill": "crash"}.get(fault, fault))
    w.suite(scenario("short", fault))
    w.write("rows.yaml", w.load("rows.yaml") | {"release": True})


def state_after_change(w: World, status: int, **keys: Json) -> str:
    w.rebuild()
    return str(w.run(RELEASE, status, **keys).json["tracked"][0]["state"])


def test_a_delayed_timer_is_no_fix(w: World) -> None:
    release(w, "pause")
    w.run(RELEASE, VIOLATION, bugs=[bug(LOST) | {"uptime_ms": 2000}])
    assert state_after_change(w, VIOLATION, bugs=[bug(LOST) | {"uptime_ms": 20000}]) == "open"
    assert state_after_change(w, PASSED) == "fixed"


def test_a_bug_of_a_restart_needs_no_long_retest(w: World) -> None:
    release(w, "kill")
    w.run(RELEASE, VIOLATION, bugs=[bug(LOST, "kill")])
    w.rebuild()
    assert w.run(RELEASE, PASSED).seconds < 60


def test_a_pass_without_an_opportunity_closes_nothing(w: World) -> None:
    release(w, "kill")
    w.run(RELEASE, VIOLATION, bugs=[bug(LOST, "kill")], at_risk={"stale_read": {}})
    assert state_after_change(w, INSUFFICIENT, at_risk={"stale_read": {"scenario": "x"}}) == "open"
    assert state_after_change(w, PASSED, at_risk={"stale_read": {}}) == "fixed"


def test_a_starved_retest_counts_by_its_operations(w: World) -> None:
    release(w, "kill")
    w.run(RELEASE, VIOLATION, bugs=[bug(LOST, "kill")])
    assert state_after_change(w, INSUFFICIENT, slowdown=50) == "open"


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
