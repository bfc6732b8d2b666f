#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A gate's time without service: its table, its limit and its rise, as a TAP test."""
import json
import os
import random
import re
import statistics
import sys

from simulated import (INFRA, PASSED, ROWS, USAGE, VIOLATION, Json, World,
                       run_tests, scenario)

RISE = "time without service rose: "


def suite(w: World, faults: int = 3) -> None:
    w.suite(*(scenario(f"with-{fault}", *[fault] * faults) for fault in ("kill", "pause")))


def gate(w: World, status: int = PASSED, options: str = "", **keys: Json) -> Json:
    return w.run(f"{ROWS} {options} --format json", status, **keys).json


def rises(state: Json) -> list[str]:
    return sorted(s["signature"].removeprefix(RISE) for s in state["suspects"])


def truth(w: World) -> dict[str, list[int]]:
    times: dict[str, list[int]] = {}
    for trial in w.trials():
        for one in trial["service"]["classes"]:
            times.setdefault(one["class"], []).extend(time["ns"] for time in one["times"])
    return times


def check_table(table: Json, times: dict[str, list[int]]) -> None:
    assert [row["worst_ns"] for row in table] == sorted(map(max, times.values()), reverse=True)
    for row in table:
        own = times[row["class"]]
        assert row["faults"] == row["outages"] == len(own), row
        assert statistics.median_low(own) <= row["median_ns"] <= statistics.median_high(own), row


def test_all_reports_have_the_table(w: World) -> None:
    suite(w)
    out = w.run(ROWS + " --repeat 3", PASSED).out
    table = w.load("runs/gates/*/gate.json")["outages"]
    check_table(table, truth(w))
    name, median, worst = (table[0][key] for key in ("class", "median_ns", "worst_ns"))
    median, worst = median / 1e9, worst / 1e9
    assert f"median/worst: {name} {median:.1f}/{worst:.1f} s" in out, out
    for file, wanted in {
            "summary.md": f"| {name} | 9 | 9 | {median:.1f} s | ",
            "report.html": f'<td class="n right">{median:.1f} s</td>',
            "metrics.prom": f'_worst_seconds{{suite="rows",system="kv",class="{name}"}} '
                            f'{worst:.3f}\n'}.items():
        assert wanted in w.last("runs/gates/*/" + file).read_text(), wanted


def test_an_unfinished_outage_stays_a_lower_bound(w: World) -> None:
    w.suite(scenario("once", "kill"), scenario("twice", "pause", "pause"))
    for part in 1, 2:
        w.run(f"{ROWS} --part {part}/2 --output part{part}", PASSED, unfinished_outages=True)
    for command in ROWS, "merge part1 part2":
        out = w.run(command, PASSED, unfinished_outages=True).out
        assert re.search(r"crash at least [\d.]+ s", out), out
        assert re.search(r"pause [\d.]+/at least [\d.]+ s", out), out
        for file in "summary.md", "report.html":
            text = w.last(f"runs/gates/*/{file}").read_text()
            assert len(re.findall(r"at least [\d.]+ s", text)) == 3, text
    assert "at least" not in w.run(ROWS, PASSED).out


def test_a_slow_failover_names_its_fault_by_kind_and_time(w: World) -> None:
    w.suite(scenario("once", "kill"))
    w.append("kv/system.yaml", "max_outage: 8s\n")
    out = w.run(ROWS, VIOLATION, failover_ms=20_000).out
    assert re.match(r".* s after the kill of the primary at \d+\.\d s; max_outage", out), out


def test_a_limit_is_enforced_for_its_class(w: World) -> None:
    suite(w)
    w.append("kv/system.yaml", "max_outage: {crash: 8s}\n")
    assert {r["class"]: r.get("limit_ns") for r in gate(w)["outages"]} == {
        "crash": 8 * 10**9, "pause": None}
    state = gate(w, VIOLATION, failover_ms=20_000)
    assert [f["signature"] for f in state["tracked"]] == ["max_outage: crash"]
    assert [r["class"] for r in state["outages"] if r.get("over_limit")] == ["crash"]
    assert [row["status"] for row in state["rows"]] == ["violation", "passed"]
    out = w.run(ROWS, VIOLATION, failover_ms=20_000).out
    assert "max_outage is 8 s" in out and "\nopen     max_outage: crash" in out, out
    assert "\nnew " not in out and '\nbroken   "max_outage"' in out, out
    w.write("kv/known-findings.yaml", [{"signature": "max_outage: crash", "link": "issue"}])
    gate(w, failover_ms=20_000)


def test_a_starved_host_explains_only_an_exceeded_limit(w: World) -> None:
    suite(w)
    gate(w, starved_outages=1)
    w.append("kv/system.yaml", "max_outage: {crash: 8s}\n")
    assert not gate(w, starved_outages=1)["gaps"]
    state = gate(w, INFRA, failover_ms=20_000, starved_outages=1)
    assert [row["status"] for row in state["rows"]] == ["infra", "passed"]


def test_a_doubt_about_the_limit_is_repeated_without_a_pause(w: World) -> None:
    w.suite(scenario("a", "kill"))
    w.append("kv/system.yaml", "max_outage: {crash: 8s}\n")
    gate(w, INFRA, failover_ms=20_000, starved_outages=1)
    doubt, *repeats = w.trials()
    assert [one["seed"] for one in repeats] == [doubt["seed"]] * 2, repeats
    assert {fault["fault"] for one in repeats for fault in one["faults"]} == {"kill"}


def test_a_starved_retest_shows_no_fix(w: World) -> None:
    suite(w)
    w.append("kv/system.yaml", "max_outage: {crash: 8s}\n")
    gate(w, VIOLATION, failover_ms=20_000)
    w.rebuild()
    state = gate(w, INFRA, failover_ms=20_000, starved_outages=1)
    assert [f["state"] for f in state["tracked"]] == ["open"], state["tracked"]


def test_one_limit_is_for_all_classes_and_blocks_a_release(w: World) -> None:
    w.tolerate("pause")
    w.write("rows.yaml", {"id": "rc", "release": True, "provider": "local",
                          "runs": [{"scenario": scenario("a", "pause")}]})
    w.append("kv/system.yaml", "max_outage: 8s\n")
    gate(w, VIOLATION, failover_ms=20_000)
    gate(w, VIOLATION)
    w.rebuild()
    assert [f["state"] for f in gate(w)["tracked"]] == ["fixed"]


def test_a_wrong_limit_is_refused(w: World) -> None:
    suite(w)
    original = (w.home / "kv/system.yaml").read_text()
    for value, message in {"{crsh: 3s}": "did you mean 'crash'", "{crash: 3}": "a duration",
                           "{crash: 0s}": "a duration", "3": "a duration"}.items():
        (w.home / "kv/system.yaml").write_text(f"{original}max_outage: {value}\n")
        assert message in w.run("gate ./kv", USAGE).err, value


def test_only_a_clear_rise_is_a_suspect(w: World) -> None:
    """Hosts differ by up to half, and some elections split the vote."""
    suite(w)
    for seed in range(int(os.environ.get("ORDEAL_TRIALS", 1))):
        rng = random.Random(f"{os.environ.get('ORDEAL_SEED', 1)} {seed}")
        w.keys["seed"] = rng.getrandbits(32)
        output = f"--output runs-{seed}"
        for _ in range(10):
            assert not rises(gate(w, options=output, failover_ms=rng.randint(800, 1200)))
        assert not rises(gate(w, options=output, failover_ms=4000, starved_outages=1))
        slow = gate(w, options=output, failover_ms=4000)
        assert rises(slow) == ["crash", "pause"], slow["outages"]
        assert all(r["risen"] and r["median_ns"] > 2 * r["usual_ns"] for r in slow["outages"])
        assert not rises(gate(w, options=output))


def test_a_rise_stays_until_it_is_known_or_the_new_normal(w: World) -> None:
    suite(w)
    for _ in range(3):
        gate(w)
    for _ in range(5):
        assert rises(gate(w, failover_ms=8000)) == ["crash", "pause"]
    gate(w, VIOLATION, "--strict", failover_ms=8000)
    w.write("kv/known-findings.yaml", [{"signature": RISE + "crash", "link": "issue"}])
    state = gate(w, failover_ms=8000)
    assert rises(state) == ["pause"] and not state["findings"], state["findings"]
    for _ in range(11):
        assert rises(gate(w, failover_ms=8000)) == ["pause"]
    assert not any(row.get("risen") for row in gate(w, failover_ms=8000)["outages"])


def test_few_samples_decide_nothing(w: World) -> None:
    suite(w)
    for failover_ms in 1000, 1000, 8000:
        assert not rises(gate(w, failover_ms=failover_ms))
    suite(w, faults=1)
    for failover_ms in 1000, 1000, 1000, 8000:
        assert not rises(gate(w, options="--output other", failover_ms=failover_ms))


def test_a_merge_pools_its_parts_and_compares_them(w: World) -> None:
    suite(w, faults=2)
    for night, failover_ms in enumerate([1000, 1000, 1000, 8000]):
        for part in 1, 2:
            assert not rises(gate(w, options=f"--part {part}/2 --output n{night}p{part}",
                                  failover_ms=failover_ms))
        merged = w.run(f"merge n{night}p1 n{night}p2 --format json", PASSED).json
        assert rises(merged) == ["crash", "pause"] * (night == 3), json.dumps(merged["outages"])
        if night == 0:
            check_table(merged["outages"], truth(w))


if __name__ == "__main__":
    sys.exit(run_tests({name: test for name, test in globals().items()
                        if name in sys.argv[1:] or not sys.argv[1:]}))
