#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What 'ordeal serve' says about simulated gates and hunts, as a TAP test."""
import contextlib
import html
import http.client
import json
import os
import re
import shutil
import struct
import subprocess
import sys
from pathlib import Path
from typing import Iterator

from simulated import INSUFFICIENT, PROGRAM, ROWS, World, attempt, bug, git, print_point, scenario

DAY_NS = 86400 * 10**9
STALE = bug("linearizable: register, stale read", "pause")
LOST = bug("linearizable: register, lost write", "kill")
MARKUP = "<img src=x onerror=alert(1)>\"'&"
HUNT = "hunt ./kv --time 2m --no-shrink --nemesis "


def next_day(w: World) -> None:
    with open(w.last("world.yaml.state"), "r+b") as state:
        state.write(struct.pack("q", (w.now_ns // DAY_NS + 1) * DAY_NS))


def make_week(w: World) -> None:
    """Three systems: one is fixed and released, one breaks, and one is hardly tested. A release
    retests the findings of other names in its output directory, so the ledger has its own."""
    noise = bug(f"fatal_log: bad header {MARKUP}", "pause")
    for name in ("ledger", "locks"):
        shutil.copytree(w.home / "kv", w.home / name)
        path = w.home / name / "system.yaml"
        path.write_text(path.read_text().replace("name: kv", f"name: {name}"))
        w.append(f"{name}/server", f"{name}\n")
    w.write("ledger/known-findings.yaml",
            [{"signature": noise["signature"], "link": "https://example.org/issues/41"}])
    for day in range(7):
        for name, bugs in (("kv", [STALE] * (day in (2, 3))),
                           ("ledger", [noise] + [LOST] * (day >= 5))):
            w.append(f"{name}/server", "rebuilt\n")
            output = "runs" if name == "kv" else f"runs/{name}"
            w.run(f"gate ci --system ./{name} --output {output}", bugs=bugs)
            w.run(f"hunt ./{name} --time 3m --no-shrink --output {output}", bugs=bugs)
        if day < 6:
            next_day(w)
    w.run("gate release-gate --system ./kv --budget 9h")
    w.run("gate ci --system ./locks", failover_ms=0)


@contextlib.contextmanager
def serving(runs: Path) -> Iterator[str]:
    """Yields the server's host and port."""
    with subprocess.Popen([PROGRAM.with_name("ordeal"), "serve", runs, "--port", "0"],
                          env=os.environ | {"ORDEAL_CACHE_DIR": str(runs.parent / "cache")},
                          stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout
            yield server.stdout.readline().split("/")[2]
        finally:
            server.terminate()


def fetch(runs: Path, path: str) -> str:
    with serving(runs) as address, contextlib.closing(http.client.HTTPConnection(address)) as c:
        c.request("GET", path)
        response = c.getresponse()
        assert response.status == 200, path
        return response.read().decode()


def expect(w: World, answer: str, *states: str, says: str = "") -> str:
    page = fetch(w.home / "runs", "/")
    found = re.findall(r'(?:class="answer"|<li><span class="tag \w+")>([^<]+)', page)
    assert found == [answer, *states], found
    assert says in html.unescape(page), page[:2500]
    next_day(w)
    return page


def release_suite(w: World, *faults: str) -> None:
    w.tolerate("crash" if faults == ("kill",) else "pause")
    w.suite(*(scenario(f"with-{fault}", fault) for fault in faults))
    w.write("rows.yaml", w.load("rows.yaml") | {"release": True})


def a_finding_is_open_until_another_build_passes_its_retests(w: World) -> None:
    release_suite(w, "pause", "kill")
    w.run(ROWS, 1, bugs=[STALE])
    expect(w, "No", "open")
    for _ in range(15):
        w.run(ROWS + " --only with-pause", 0)
    expect(w, "No", "open", says="This build has failed")
    w.rebuild()
    w.run(ROWS + " --only with-pause", 0)
    expect(w, "Not yet", "open", says="failed 5 of 20 runs; 1 of the ")
    w.run(ROWS, 0)
    expect(w, "Yes", "fixed")
    shutil.rmtree(w.home / "runs/findings")
    expect(w, "Yes", "fixed")
    assert not w.paths("runs/findings")


def a_hunt_without_retests_closes_nothing(w: World) -> None:
    w.run(HUNT + "pause", 1, bugs=[STALE])
    expect(w, "No", "open")
    w.rebuild()
    w.run(HUNT + "pause", 0)
    expect(w, "Not yet", "open", says="An earlier finding is still open")


def only_a_whole_release_suite_of_the_newest_build_says_yes(w: World) -> None:
    release_suite(w, "pause", "kill")
    w.run(ROWS + " --only with-kill")
    expect(w, "Not yet")
    for part in (1, 2):
        w.run(f"{ROWS} --part {part}/2 --output runs/host{part}", 0)
    page = expect(w, "Not yet", says="part 2 of 2")
    fetch(w.home / "runs", re.findall(r'href="(/gates/host1/[^"]+)', page)[0])
    w.run("merge runs/host1 runs/host2", 0)
    w.run(HUNT + "kill", 0)
    expect(w, "Yes")
    w.rebuild()
    w.run(HUNT + "kill", 0)
    expect(w, "Not yet", says="only an earlier build")


def a_known_finding_allows_a_release_and_stays_text(w: World) -> None:
    release_suite(w, "pause", "kill")
    w.write("kv/known-findings.yaml", [{"signature": "fatal_log: *", "link": "javascript:x"}])
    w.run(ROWS, 0, bugs=[bug(f"fatal_log: {MARKUP}", "pause")])
    page = expect(w, "Yes", "accepted", says=MARKUP)
    assert "<img" not in page and 'href="javascript' not in page


def a_canary_is_no_violation(w: World) -> None:
    w.run("gate ci --system ./kv", 0)
    assert "status violation" not in expect(w, "Not yet", says="status canary detected")
    assert "status violation" not in fetch(w.home / "runs", "/trends")
    assert "has no trend" in fetch(w.home / "runs", "/trends?scenario=kv-register-canary")
    assert "claims" not in fetch(w.home / "runs", "/gates/")
    assert ">0 runs" in fetch(w.home / "runs", "/?status=failed")
    page = fetch(w.home / "runs", f"/gates/{w.last('runs/gates/ci-*').name}/")
    assert ">held<" in page and ">proven<" not in page


def prune_removes_detected_canaries_first(w: World) -> None:
    def says(*words: str) -> str:
        return subprocess.check_output([PROGRAM.with_name("ordeal"), *words, w.home / "runs"],
                                       env=os.environ | {"ORDEAL_CACHE_DIR": str(w.home / "cache")},
                                       text=True)

    w.run("gate ci --system ./kv", 0)
    w.run("gate ci --system ./kv", 0)
    for path in w.home.glob("runs/*/2*/manifest.json"):  # simulated bundles are empty
        path.write_text(json.dumps(json.loads(path.read_text()) | {"files": [{"size": 1000}]}))
    assert "canary" not in says("prune") and "canary" in says("prune", "--keep", "1")
    said = says("prune", "--size", "1", "--yes")
    assert said.startswith("canary ") and "DID NOT PASS" not in said, said
    assert says("runs").count("canary detected") <= 1  # 'latest' may point to it


def gaps_and_damage_are_visible(w: World) -> None:
    gate = w.run("gate ci --system ./kv --format json", 4, failover_ms=0).json
    expect(w, "Not yet", says=gate["gaps"][0]["text"])
    w.last("runs/gates/ci-*/gate.json").write_text("{")
    expect(w, "Not yet", says="cannot be read")


def an_unreadable_gate_withdraws_a_yes(w: World) -> None:
    release_suite(w, "pause")
    w.run(ROWS, 0)
    expect(w, "Yes")
    w.run("gate ci --system ./kv", 0)
    w.last("runs/gates/ci-*/gate.json").write_text("{")
    expect(w, "Not yet", "Not yet", says="A later gate or hunt cannot be read")
    w.run("gate ci --system ./kv", 1, bugs=[STALE])
    w.last("runs/gates/ci-*/gate.json").write_text("{")
    expect(w, "Not yet", "No", "open", "run", "run")  # a short pause, and a long one


def pages_and_terminal_agree_on_what_was_not_tested(w: World) -> None:
    w.keys["at_risk"] = {"stale_read": {}, "lost_write": {}}
    w.write("kv/known-findings.yaml", [{"signature": STALE["signature"], "link": "issue-1"}])
    for command in "gate ci --system ./kv", HUNT + "pause,kill":
        lines = re.findall("^not tested: (.*)", w.run(command, 0, bugs=[STALE]).out, re.M)
        page = (fetch(w.home / "runs", "/") if command.startswith("gate")
                else w.last("runs/hunts/kv-*/report.html").read_text())
        assert lines and all(f"<li>{line}</li>" in html.unescape(page) for line in lines), lines


def an_unfinished_shrink_says_so(w: World) -> None:
    for minutes, unfinished in ((4, True), (120, False)):
        done = w.run(f"hunt ./kv --nemesis pause,kill --max-findings 1 --time {minutes}m", 1,
                     bugs=[STALE])
        assert unfinished or "shrinking finding 1" in done.err, done.err
        for report in (done.out, w.last("runs/hunts/kv-*/report.html").read_text()):
            assert ("not finished" in report) == unfinished, done.out


def other_knobs_get_their_own_answer(w: World) -> None:
    w.append("kv/system.yaml", "knobs: {sync: [full, extra], batch: [1, 2]}\n")
    release_suite(w, "kill")
    w.run(ROWS, 1, bugs=[LOST])
    knobs = "--knob sync=extra --knob batch=2"
    assert knobs in w.run(f"{ROWS} {knobs}", 0).out
    expect(w, "No", "open", "Yes", says=f"kv with {knobs}")
    gate = w.last("runs/gates/rows-*")
    for report in ((gate / "summary.md").read_text(), (gate / "junit.xml").read_text(),
                   *(fetch(w.home / "runs", path) for path in ("/gates", f"/gates/{gate.name}/"))):
        assert knobs in report.replace("\\", ""), report
    knobs = "--knob batch=2 --knob sync=extra"
    w.write("one.yaml", scenario("one", "kill"))
    w.run(f"run ./one.yaml {knobs}", 1, bugs=[LOST])
    expect(w, "No", "open", "No", "run")
    assert knobs in w.run(f"{HUNT}pause {knobs}", 1, bugs=[STALE]).out.splitlines()[-1]
    assert f"and {knobs}" in w.last("runs/hunts/kv-*/report.html").read_text()
    expect(w, "No", "open", "No", "open", "run")


def a_plain_run_withdraws_a_yes(w: World) -> None:
    release_suite(w, "kill")
    w.run(ROWS, 1, bugs=[LOST])
    w.rebuild()
    w.run(ROWS, 0)
    w.write("one.yaml", scenario("meant", "kill") | {"expect": "linearizable"})
    w.run("run ./one.yaml", 1, bugs=[LOST])
    expect(w, "Yes", "fixed")
    w.write("one.yaml", scenario("by-hand", "kill"))
    w.run("run ./one.yaml", 1, bugs=[LOST])
    expect(w, "No", "fixed", "run", says='">by-hand</a> <span class="why">')
    w.run(ROWS, 0)
    expect(w, "No", "fixed", "run")
    w.rebuild()
    w.run(ROWS, 0)
    expect(w, "Yes", "fixed")
    w.run("run ./one.yaml", 1, bugs=[LOST])
    w.write("kv/known-findings.yaml", [{"signature": LOST["signature"], "link": "issue-1"}])
    w.run(ROWS, 0, bugs=[LOST])
    expect(w, "Yes", "accepted")


def a_whole_gate_inherits_findings(w: World) -> None:
    release_suite(w, "pause", "kill")
    for option in "--part 1/2", "--only with-kill":
        w.run(f"{ROWS} {option}", 1, bugs=[bug(LOST["signature"])])
        w.run(ROWS, 1)
        expect(w, "No", "open", says="this build has the bug")
        shutil.rmtree(w.home / "runs")


def a_filter_is_shown_and_hides_no_whole_gate(w: World) -> None:
    release_suite(w, "pause", "kill")
    w.run(ROWS + " --only with-kill", 0)
    expect(w, "Not yet", says="release-gate --system './kv'")
    w.run(ROWS, 0)
    w.run(ROWS + " --only with-kill", 0)
    expect(w, "Yes", says="</a> --only with-kill")
    w.rebuild()
    w.run(ROWS + " --only with-kill", 0)
    expect(w, "Not yet", says="only an earlier build")


def what_has_no_row_is_named(w: World) -> None:
    path = w.home / "kv/system.yaml"
    path.write_text(path.read_text().replace("[register]", "[register, set]"))
    w.suite({"scenario": scenario("one", "kill") | {"workload": {"name": "set"}}, "class": "crash"})
    out = w.run(ROWS, 0).out
    assert "not tested: crash: no canary ran" in out and "pause, combined: no row" in out, out
    for line in re.findall("^not tested: (.*)", out, re.M) + ["register: no row has the workload"]:
        expect(w, "Not yet", says=line)


def a_later_pass_replaces_too_little_evidence(w: World) -> None:
    w.run("gate ./kv --budget 70s", INSUFFICIENT, lanes=1)
    expect(w, "Not yet", says="has no verdict")
    w.suite(scenario("one", "kill"))
    w.run(ROWS, 0)
    expect(w, "Not yet", says="has no verdict")
    w.rebuild()
    w.run(ROWS, 0)
    expect(w, "Not yet", says="no release suite has passed")
    blocked = scenario("all-down", "kill")
    blocked["nemesis"]["faults"][0]["target"] = "all"
    w.write("other.yaml", {"id": "other", "runs": [{"scenario": blocked}]})
    w.run("gate ./other.yaml --system ./kv", INSUFFICIENT)
    expect(w, "Not yet", says="too little evidence for a pass")
    w.run(ROWS, 0)
    assert "too little evidence" not in expect(w, "Not yet", says="no release suite has passed")


def the_filter_knows_plurals_ids_and_commits(w: World) -> None:
    git(w, "init")
    git(w, "add", "kv")
    git(w, "commit", "-m", "base")
    w.suite(scenario("one", "kill"))
    w.run(ROWS, 1, bugs=[LOST])
    gate = w.load("runs/gates/*/gate.json")
    run = Path(gate["rows"][0]["attempts"][0]["bundle"]).name
    for text in "lost+writes", gate["tracked"][0]["id"], gate["commit"][:12], "stale+reads":
        listed = fetch(w.home / "runs", f"/?text={text}").split('class="filter"')[1]
        assert (run in listed) == (text != "stale+reads"), text


def main() -> int:
    tests = [a_finding_is_open_until_another_build_passes_its_retests,
             a_hunt_without_retests_closes_nothing,
             only_a_whole_release_suite_of_the_newest_build_says_yes,
             a_known_finding_allows_a_release_and_stays_text, a_canary_is_no_violation,
             prune_removes_detected_canaries_first,
             gaps_and_damage_are_visible, an_unreadable_gate_withdraws_a_yes,
             pages_and_terminal_agree_on_what_was_not_tested, an_unfinished_shrink_says_so,
             other_knobs_get_their_own_answer, a_plain_run_withdraws_a_yes,
             a_whole_gate_inherits_findings, a_filter_is_shown_and_hides_no_whole_gate,
             what_has_no_row_is_named, a_later_pass_replaces_too_little_evidence,
             the_filter_knows_plurals_ids_and_commits]
    failed = False
    for number, test in enumerate(tests, 1):
        problems = attempt(test, 1)
        print_point(number, test, problems)
        failed |= bool(problems)
    print(f"1..{len(tests)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
