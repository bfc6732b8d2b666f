#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One decision about a candidate: gates on several providers, and a gate's page."""
import html
import os
import re
import shutil
import subprocess
import sys
import urllib.parse

sys.dont_write_bytecode = True
from simulated import (INFRA, INSUFFICIENT, PASSED, ROWS, USAGE, VIOLATION, Json,  # noqa: E402
                       World, bug, run_tests, scenario)

STALE = "linearizable: stale read"
BOTH = "gate ./kv --provider ssh,local"


# ---- several providers ----

def promise_power(w: World, where: str = ".") -> None:
    """The SSH hosts have no power switch."""
    system = w.last(f"{where}/kv/system.yaml")
    system.write_text(system.read_text().replace("pause, partition", "power"))
    w.write("ssh.yaml", {"hosts": ["a.invalid", "b.invalid", "c.invalid"]})


def providers(gate: Json) -> dict[str, str]:
    return {row["scenario"]: row["provider"] for row in gate["rows"]}


def test_a_further_provider_adds_the_rows_that_the_first_lacks(w: World) -> None:
    promise_power(w)
    alone = w.run("gate ./kv --provider ssh --format json", INSUFFICIENT).json
    both = w.run(f"{BOTH} --format json", PASSED).json
    assert providers(both) == providers(alone) | {
        "local-kv-register-power": "local", "local-kv-register-early-ack-power": "local",
        "local-kv-register-short-walk": "local", "local-kv-register-after-timers": "local"}
    assert both["promises"][0]["cells"]["power"]["state"] == "proven"
    for row in both["rows"]:
        saved = w.load(f"runs/gates/*/row-{row['number']:03}.yaml")
        assert saved["provider"]["name"] == row["provider"]
    w.run(f"{BOTH} --nemesis power", VIOLATION, bugs=[bug(STALE, "power-cut")])


def test_machines_get_the_walk_and_the_hunt_from_local_nodes(w: World) -> None:
    gate = w.run("gate ./kv nightly --provider libvirt,local --time 30s --budget 24m --format json")
    local = {row.get("source", row["class"]) for row in gate.json["rows"]
             if row["provider"] == "local"}
    assert local == {"early-ack", "short-walk", "aftermath", "long-absence", "crash-points"}, local
    assert [row["provider"] for row in gate.json["rows"]
            if row.get("class") == "crash-points"] == ["local"] * 2
    assert w.load("runs/hunts/*/hunt.json")["provider"] == "local"


def test_the_combined_rows_can_be_chosen(w: World) -> None:
    gate = w.run("gate ./kv --nemesis combined --format json", PASSED).json
    assert [*providers(gate)] == ["kv-register-canary", "kv-register-combined"]


def test_local_nodes_add_the_aimed_kills_of_an_upgrade(w: World) -> None:
    w.append("kv/old", "")
    w.append("kv/system.yaml", "previous: {files: {/data/opt/server: old}}\n")
    gate = w.run("gate ./kv --provider libvirt,local --only 'local-*' --format json").json
    assert providers(gate) == {"local-kv-register-interrupted-upgrade": "local",
                               "local-kv-register-early-ack-crash": "local",
                               "local-kv-register-short-walk": "local"}


def test_a_written_row_gets_the_first_provider_that_has_its_faults(w: World) -> None:
    promise_power(w)
    rows = [scenario("kill", "kill"), scenario("cut", "power-cut"), scenario("named", "kill")]
    del rows[0]["provider"], rows[1]["provider"]
    w.suite(*rows)
    gate = w.run(f"{ROWS} --provider ssh,local --format json", PASSED).json
    assert providers(gate) == {"kill": "ssh", "cut": "local", "named": "local"}
    for names in "local,local", "local,nowhere", "local,deterministic":
        w.run(f"{ROWS} --provider {names}", USAGE)


def test_each_part_needs_one_provider_and_all_need_one_build(w: World) -> None:
    for where, index in ("a", 1), ("b", 2), ("c", 3), ("rebuilt", 3):
        w.checkout(where)
        promise_power(w, where)
        if where == "rebuilt":
            w.rebuild(where)
        part = w.run(f"{BOTH} --part {index}/3 --format json", PASSED, where=where)
        used = {*providers(part.json).values(), *re.findall(r"of provider (\w+)", part.err)}
        assert used == {"local" if index == 3 else "ssh"}
    w.run("merge a b c -o merged", PASSED)
    w.run("merge a b -o merged", INSUFFICIENT)
    assert "another build" in w.run("merge a b rebuilt -o merged", INSUFFICIENT).out


def test_a_killed_gate_resumes_on_both_providers(w: World) -> None:
    promise_power(w)
    whole = w.run(f"{BOTH} --format json -o whole", PASSED)
    for after in range(2, whole.writes - 6, 5):
        w.run(f"{BOTH} -o {after}", mishap="kill", after=after)
        resumed = w.run(f"gate --resume last -o {after} --format json", PASSED)
        assert providers(resumed.json) == providers(whole.json)


# ---- expected violations ----

def test_a_row_repeats_a_race_by_its_measured_rate(w: World) -> None:
    race = {"scenario": scenario("race", "kill") | {"expect": "linearizable"}}
    w.suite(race)
    w.run(ROWS, INSUFFICIENT)
    assert len(w.trials()) == 1
    w.suite(*[race | {"failure_rate": {"failed": 7, "runs": 10}}] * 6)
    rows = w.run(f"{ROWS} --format json", PASSED, bugs=[bug(STALE, probability=0.6)]).json["rows"]
    assert any(len(row["attempts"]) > 1 for row in rows)
    assert len({row["window_ns"] for row in rows}) == 1
    rows = w.run(f"{ROWS} --format json", INSUFFICIENT).json["rows"]
    assert {len(row["attempts"]) for row in rows} == {10}
    summary = w.last("runs/gates/*/summary.md").read_text()
    assert "linearizable missed the expected violation in 10 runs" in summary, summary


# ---- the page ----

def page(w: World, output: str = "runs") -> str:
    return w.last(f"{output}/gates/*/report.html").read_text().split("<main>")[1]


def assert_in_order(markup: str, *pieces: str) -> None:
    text = html.unescape(re.sub("<[^>]*>", "", markup))
    assert re.search(".*".join(map(re.escape, pieces)), text, re.S), (pieces, text[:1500])


def commit(w: World, subject: str) -> str:
    git = ["git", "-C", w.home / "kv", "-c", "user.name=x", "-c", "user.email=x@example.org"]
    for words in ["init"], ["add", "."], ["commit", "-m", subject], ["rev-parse", "HEAD"]:
        done = subprocess.run(git + words, capture_output=True, text=True, check=True,
                              env=os.environ | {"GIT_CONFIG_GLOBAL": os.devnull})
    return done.stdout[:12]


def release_suite(w: World) -> None:
    w.tolerate("crash, pause")
    w.suite(scenario("a", "pause"), scenario("b", "kill"))
    w.write("rows.yaml", w.load("rows.yaml") | {"release": True})


def test_a_mostly_excused_property_rules_out_a_pass(w: World) -> None:
    w.suite(scenario("a", "pause"))
    w.keys["at_risk"] = {"lost_job": {"obligations": {"met": 5, "excused": 21}}}
    assert "not tested: lost_job: mostly excused" in w.run(ROWS, INSUFFICIENT).out
    release_suite(w)
    assert "mostly excused" in w.run(ROWS, INSUFFICIENT).out
    w.keys["at_risk"] = {"lost_job": {"obligations": {"met": 84, "excused": 21}}}
    assert "168 met, 42 excused" in w.run(ROWS, PASSED).out
    assert "168 met, 42 excused" in page(w)


def test_the_page_opens_with_decision_commit_changes_and_failures(w: World) -> None:
    release_suite(w)
    good = commit(w, "Add the server")
    w.run(ROWS, PASSED)
    assert_in_order(page(w), "passed", "passes the release gate", good, "last pass", "none")
    w.rebuild()
    bad = commit(w, "Cache <script>reads</script>")
    w.keys["bugs"] = [bug(STALE, "kill")]
    w.run(f"{ROWS} --only a", PASSED)
    assert "does not decide a release" in page(w)
    w.run(ROWS, VIOLATION)
    assert_in_order(page(w), "violation", "Do not release", bad, "build", "last pass", good,
                    "commits since", "Cache <script>", "changed since", "server", "Row 2: b",
                    STALE, "repeat", "All rows")
    assert "<script" not in page(w) and "Row 1:" not in page(w)


def test_the_table_of_promises_begins_with_the_violated_class(w: World) -> None:
    w.run("gate ./kv", VIOLATION, bugs=[bug(STALE, "partition")])
    assert "<th>canary</th><th>partition</th>" in page(w)


def test_the_page_alone_reproduces_a_failure(w: World) -> None:
    release_suite(w)
    w.keys["bugs"] = [bug(STALE, "kill")]
    w.run(ROWS, VIOLATION)
    found, markup = w.trials()[1], page(w)
    shutil.rmtree(w.home / "runs")
    script = html.unescape(re.findall('<pre class="command"[^>]*>(.*?)</pre>', markup, re.S)[-1])
    setup, words = script.split("\nordeal ")
    subprocess.run(["sh", "-ec", setup], cwd=w.home, check=True)
    w.run(words + " --output again", VIOLATION)
    assert (w.trials()[-1]["scenario"], w.trials()[-1]["seed"]) == ("b", found["seed"])


def test_links_work_in_a_copy_of_the_output(w: World) -> None:
    release_suite(w)
    for _ in range(2):
        w.run(f"{ROWS} -o 'odd #1'", PASSED)
    assert "nothing in the build" in page(w, "odd #1")
    (w.home / "odd #1").rename(w.home / "copy")
    links = re.findall('href="([^"]*)"', page(w, "copy"))
    assert links
    for link in links:
        assert (w.last("copy/gates/*") / urllib.parse.unquote(link)).exists(), link


def test_a_resumed_gate_names_the_commit_of_its_build(w: World) -> None:
    release_suite(w)
    first = commit(w, "Add the server")
    w.run(ROWS, PASSED)
    resume = f"gate --resume {w.last('runs/gates/*')}"
    w.append("kv/source.c", "not built yet")
    second = commit(w, "Edit the source")
    w.run(resume, PASSED)
    assert first in page(w) and second not in page(w)
    w.rebuild()
    w.run(resume, PASSED)
    assert_in_order(page(w), second, "with uncommitted changes")


def test_a_gate_that_cannot_calibrate_has_a_page(w: World) -> None:
    w.run("gate ./kv", INFRA, failing_sizes=[3])
    assert_in_order(page(w), "infra", "calibration", "commit")


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
