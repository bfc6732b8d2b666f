#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One report: all formats of a gate or a hunt have the same figures, and the same first lines."""
import html
import json
import re
import shlex
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

sys.dont_write_bytecode = True
from simulated import (INFRA, INSUFFICIENT, PASSED, ROWS, VIOLATION, Json, World,  # noqa: E402
                       bug, git, run_tests, scenario)

STALE, LOST = "linearizable: stale read", "linearizable: lost write"
OWN_WORDS = re.compile(r"(?<![-/])\b(obligation|aftermath|episode|family|habit)s?\b(?!-)", re.I)


def plain(text: str) -> str:
    return " ".join(text.split())


def shown(directory: Path, text: str) -> dict[str, str]:
    """Returns what people read in each format, without markup and layout."""
    markdown = re.sub(r"\]\([^)]*\)|[\\*`|\[]", "", (directory / "summary.md").read_text())
    page = (directory / "report.html").read_text().split("<main>")[1]
    page = re.sub("<[^>]*>", "", re.sub("</(td|th|dt|li|p|h1)>", " ", page))
    return {"text": plain(text), "Markdown": plain(html.unescape(markdown)),
            "HTML": plain(html.unescape(page))}


def assert_all_have(formats: dict[str, str], *pieces: str, skip: str = "") -> None:
    for name, content in formats.items():
        for piece in pieces:
            assert name == skip or plain(piece) in content, f"{name} lacks '{piece}'"


def metric(directory: Path, name: str, label: str) -> dict[str, float]:
    """Returns the samples above 0, by the value of one label."""
    samples = re.findall(rf'^ordeal_gate_{name}{{.*{label}="([^"]*)".*}} (.*)',
                         (directory / "metrics.prom").read_text(), re.M)
    return {key: float(value) for key, value in samples if float(value)}


def junit(directory: Path) -> list[tuple[str, str]]:
    """Returns the name and the result of each case."""
    return [(case.attrib["name"], next((c.tag for c in case if c.tag != "system-out"), "passed"))
            for case in ElementTree.parse(directory / "junit.xml").iter("testcase")]


def untested(text: str) -> list[str]:
    return [plain(entry) for entry in re.findall(r"^not tested: (.*(?:\n .*)*)", text, re.M)]


def check_one_list(directory: Path, text: str) -> None:
    """Each file has the entries of the pipe, and the pipe names nothing twice."""
    section = re.search(r"^## Not tested\n\n((?:- .*\n)*)", (directory / "summary.md").read_text(),
                        re.M)
    entries = [plain(html.unescape(line[2:].replace("\\", "")))
               for line in (section[1] if section else "").splitlines()]
    assert entries == untested(text), (entries, text)
    names = [name for entry in entries for name in entry.split(": ")[0].split(", ")]
    assert len(names) == len(set(names)), entries
    assert not re.search("not tested|never ran", text.splitlines()[-1]), text


def check_common(formats: dict[str, str], state: Json, text: str) -> None:
    assert_all_have(formats, text.splitlines()[0], *re.findall("^not tested: (.*)", text, re.M),
                    *re.findall("^(?:broken|shrink|bisect|retest) .*", text, re.M))
    for one in state["properties"]:
        name, count = one["text"], one["opportunities"]
        assert_all_have(formats, f"{name} {one['workload']} {one['state']} {count}", skip="text")
        assert one["state"] != "held" or f"{name} ({count}" in text, one
    for name, content in formats.items():
        assert not OWN_WORDS.search(content), (name, OWN_WORDS.search(content))


def check_gate(w: World, text: str) -> None:
    directory = w.last("runs/gates/*")
    gate, formats = w.load("runs/gates/*/gate.json"), shown(directory, text)
    check_common(formats, gate, text)
    check_one_list(directory, text)
    assert text.splitlines()[-1].startswith(f"{gate['status']}  gate")
    assert_all_have(formats, gate["status"])
    assert [*metric(directory, "status", "status")] == [gate["status"]]
    rows = Counter(row.get("status") or row["skipped"] for row in gate["rows"])
    assert_all_have(formats, "rows " + ", ".join(f"{n} {word}" for word, n in rows.items()))
    assert metric(directory, "rows", "status") == {
        word.replace("left out", "skipped"): n for word, n in rows.items()}
    results = {"passed": "passed", "violation": "failure", None: "skipped"}
    assert junit(directory)[:len(gate["rows"])] == [
        (f"{row['scenario']} #{row['number']}", results[row.get("status")]) for row in gate["rows"]]
    for finding in gate["findings"]:
        assert_all_have(formats, f"{finding['signature']} ({finding['runs']} run")
    assert metric(directory, "findings", "state") == Counter(f["state"] for f in gate["findings"])
    for one in gate["outages"]:
        name, median, worst = one["class"], one["median_ns"] / 1e9, one["worst_ns"] / 1e9
        assert f"{name} {median:.1f}/{worst:.1f} s" in text, one
        assert_all_have(formats, f"{name} {one['faults']} {one['outages']} {median:.1f} s "
                        f"{worst:.1f} s", skip="text")
        assert metric(directory, "faults", "class")[name] == one["faults"]
        assert metric(directory, "outage_median_seconds", "class")[name] == round(median, 3)
        assert metric(directory, "outage_worst_seconds", "class")[name] == round(worst, 3)


def test_the_formats_of_gates_and_merges_agree(w: World) -> None:
    w.keys["at_risk"] = {"stale_read": {}, "lost_write": {}, "durability": {"scenario": "none"}}
    check_gate(w, w.run("gate ./kv", PASSED).out)
    check_gate(w, w.run("gate ./kv --budget 70s", INSUFFICIENT, lanes=1).out)
    w.keys["bugs"] = [bug(STALE, "pause"), bug(LOST, "partition")]
    check_gate(w, w.run("gate ./kv", VIOLATION).out)
    for part in 1, 2:
        w.run(f"gate ./kv --part {part}/2 --output part{part}")
    check_gate(w, w.run("merge part1 part2", VIOLATION).out)
    w.run("gate ./kv --part 1/2 --output again")
    out = w.run("merge part1 part2 again", VIOLATION).out
    assert "\nparts    part 1/2 is doubled" in out and "not tested: part" not in out, out


def test_the_formats_of_a_hunt_agree(w: World) -> None:
    w.keys |= {"at_risk": {"stale_read": {}}, "episode_ms": 1000}
    for status, bugs in (PASSED, []), (VIOLATION, [bug(STALE, "pause"), bug(LOST, "kill")]):
        text = w.run("hunt ./kv --time 3m --no-shrink", status, bugs=bugs).out
        directory, hunt = w.last("runs/hunts/kv-*"), w.load("runs/hunts/kv-*/hunt.json")
        formats = shown(directory, text)
        check_common(formats, hunt, text)
        check_one_list(directory, text)
        assert_all_have(formats, f"in {hunt['trial_count']} trials")
        formats["JUnit"] = plain(html.unescape((directory / "junit.xml").read_text()))
        assert_all_have(formats, f"{hunt['operations']} successful operations",
                        *(f"{name} {count}" for name, count in hunt["faults"].items()),
                        *(f"seen in {f['trials']} of {hunt['trial_count']} trials"
                          for f in hunt["findings"]))
        assert junit(directory)[1:] == [(f["title"], "failure") for f in hunt["findings"]]
        assert bool(hunt["findings"]) == bool(bugs)


def test_what_a_budget_left_out_is_named_once(w: World) -> None:
    for terminal in False, True:
        out = w.run("gate ./kv --budget 70s --quiet", INSUFFICIENT, lanes=1, terminal=terminal).out
        for name, content in shown(w.last("runs/gates/*"), out).items():
            before_rows = content.split("All rows")[0]
            assert len(re.findall(r"(?<!-)\bcombined\b", before_rows)) == 1, (name, content)
        assert "combined" in " ".join(out.splitlines()[:10]), out


def test_a_screen_has_whole_entries_and_counts_the_rest(w: World) -> None:
    w.keys |= {"at_risk": {"stale_read": {}, "lost_write": {}}, "bugs": [bug(STALE, "pause")]}
    piped, screen = (untested(w.run(
        f"gate ./kv --nemesis pause --quiet --output '{terminal} {'long ' * 9}'", VIOLATION,
        terminal=terminal).out) for terminal in (False, True))
    rest = re.fullmatch(r"see the report for (\d+) .*", screen.pop())
    assert rest and screen == piped[:-int(rest[1])], (screen, piped)


def test_a_pass_fits_ten_lines_and_says_what_it_left_out(w: World) -> None:
    w.keys |= {"at_risk": {"stale_read": {}, "lost_write": {}}}
    for words in "gate ./kv", "hunt ./kv --time 20m":
        for terminal in False, True:
            out = w.run(f"{words} --quiet", PASSED, terminal=terminal, verbose=False).out
            summary = w.last(f"runs/{words[:4]}s/*/summary.md").read_text()
            assert len(out.splitlines()) <= 10 and "report.html" in out, out
            assert ("\nnot tested: " in out) == ("Not tested" in summary), out


def test_each_workload_without_a_result_is_in_the_list(w: World) -> None:
    path = w.home / "kv/system.yaml"
    path.write_text(path.read_text().replace("[register]", "[register, set]"))
    out = w.run("gate ./kv smoke", INFRA, broken_workload="set").out
    assert any("crash (set)" in entry for entry in untested(out)), out


def test_a_short_hunt_says_what_its_untried_trials_are(w: World) -> None:
    out = w.run("hunt ./kv --time 20s --lanes 1", INSUFFICIENT).out
    check_one_list(w.last("runs/hunts/kv-*"), out)
    assert re.search("^not tested: .*burst.*: directed trials, .*list trials", out, re.M), out


def test_the_first_lines_explain_their_words(w: World) -> None:
    out = w.run("gate ./kv", PASSED).out
    assert "a whole release suite does" in out.splitlines()[0] and "no release" not in out, out
    assert "\non record: no earlier gate or hunt" in out, out
    assert re.search(r"^register +ok .*\n\(canary ok: .* on purpose", out, re.M), out
    out = w.run("gate ./kv", VIOLATION, bugs=[bug(STALE, "pause")]).out
    assert re.search("^retest .*\n +run that after the fix.*\nshrink .*\n +optional: ", out,
                     re.M), out
    assert "\non record: the results of 1 earlier gate\n" in out, out


def test_a_finding_of_two_rows_has_two_runs_everywhere(w: World) -> None:
    w.suite(scenario("a", "pause"), scenario("b", "pause", "kill"))
    out = w.run(ROWS, VIOLATION, bugs=[bug(STALE, "pause")]).out
    formats = shown(w.last("runs/gates/*"), out)
    assert_all_have(formats, f"{STALE} (2 runs)")
    assert_all_have(formats, "2 runs showed it", skip="text")


def test_a_gate_lists_its_build_once(w: World) -> None:
    w.run("gate ./kv", PASSED)
    page = shown(w.last("runs/gates/*"), "")["HTML"]
    build = re.search(r" build (\w{12}) ", page)
    assert build and page.count(build[1]) == 1, page


def test_the_first_lines_say_what_broke_and_what_to_run(w: World) -> None:
    w.keys["bugs"] = [bug(f"{STALE} {'of a long kind ' * 9}".strip(), "pause")]
    for terminal in False, True:
        out = w.run(f"gate ./kv --quiet --output {terminal}", VIOLATION, terminal=terminal).out
        first = plain(" ".join(out.splitlines()[:10]))
        assert re.match(rf"kv broke a promise: {STALE}.* first seen after pause\. ", first), out
        assert "ordeal shrink " in first and "ordeal gate " in first, out


def test_a_full_screen_cuts_no_command(w: World) -> None:
    w.keys |= {"at_risk": {"stale_read": {}}, "bugs": [bug(STALE, "pause"), bug(LOST, "kill")]}
    out = w.run(f"hunt ./kv --time 3m --no-shrink --quiet --output '{'a long name ' * 6}'",
                VIOLATION, terminal=True).out
    commands = re.findall(r"ordeal (?:run|shrink) .*", re.sub(r"\\\s+", "", out))
    assert len(commands) == 2 and all((w.home / shlex.split(c)[2]).exists() for c in commands), out


def test_a_known_finding_does_not_lead(w: World) -> None:
    w.suite(scenario("both", "pause", "kill"))
    w.write("kv/known-findings.yaml", [{"signature": STALE, "link": "issue"}])
    out = w.run(ROWS, VIOLATION, bugs=[bug(STALE, "pause"), bug(LOST, "kill")]).out
    assert LOST in out.splitlines()[0], out
    reason = out.splitlines()[0].split(": ", 1)[1].rstrip(".")
    assert f"violation: {reason}" in w.last("runs/gates/*/junit.xml").read_text()


def test_a_hunt_without_a_verdict_says_why(w: World) -> None:
    out = w.run("hunt ./kv --time 1m --workload register", INFRA, broken_workload="register").out
    cause = w.load("runs/hunts/kv-*/hunt.json")["problems"][0]["text"]
    assert f"no pass: {cause}" in out.splitlines()[0], out


def test_a_returned_finding_is_called_so(w: World) -> None:
    w.suite(scenario("a", "pause"))
    out = w.run(f"{ROWS} --repeat 5", VIOLATION, bugs=[bug(STALE, "pause")]).out
    assert "returned" not in out, out
    w.rebuild()
    w.run(re.findall("^retest +ordeal (.*)", out, re.M)[0], PASSED)
    w.rebuild()
    out = w.run(ROWS, VIOLATION, bugs=[bug(STALE, "pause")]).out
    assert out.splitlines()[0].endswith("was fixed once, and has returned."), out


def test_a_row_that_cannot_run_says_why(w: World) -> None:
    row = scenario("all-down", "kill")
    row["nemesis"]["faults"][0]["target"] = "all"
    w.suite(row)
    out = w.run(ROWS, INSUFFICIENT).out
    assert re.search("all-down cannot run: .*nodes_down", out.splitlines()[0]), out


def test_the_next_command_completes_a_gate(w: World) -> None:
    for output, words, keys in (("cut short", "--budget 70s", {"lanes": 1}),
                                ("stopped", "", {"mishap": "interrupt", "after": 12})):
        out = w.run(f"gate ./kv {words} --output '{output}'", INSUFFICIENT, **keys).out
        assert out.startswith("There is too little evidence for a pass: "), out
        w.run(re.findall("^resume +ordeal (.*)", "\n".join(out.splitlines()[:10]), re.M)[0], PASSED)


def test_nothing_is_said_of_features_that_the_system_lacks(w: World) -> None:
    out = w.run("gate ./kv nightly --time 20s", PASSED, lanes=8).out
    assert not re.search("downstream|membership|upgrade|standby|knob", out), out
    assert len(out.splitlines()) < 15, out
    assert "no 'previous' release" in shown(w.last("runs/gates/*"), out)["HTML"]


def test_a_filter_is_shown_as_it_was_typed(w: World) -> None:
    out = w.run("gate ./kv --nemesis pause,crash", PASSED).out
    assert_all_have(shown(w.last("runs/gates/*"), out),
                    "no row tests it with --nemesis pause,crash")
    out = w.run("gate ./kv --only '*-@(canary|pause)'", PASSED).out
    assert "no row tests it with --only '*-@(canary|pause)'" in out, out


def test_the_commits_since_the_row_last_passed(w: World) -> None:
    git(w, "init")
    for subject, words, fails in (("base", "", False), ("culprit", "", True),
                                  ("revert", "--nemesis pause", False), ("again", "", True)):
        w.rebuild()
        git(w, "add", "kv")
        git(w, "commit", "-m", subject)
        w.run(f"gate ./kv {words}", int(fails), bugs=[bug(STALE, "pause")] * fails)
    page = shown(w.last("runs/gates/*"), "")["HTML"]
    assert re.search(r"this row last passed \S+ at \w+ revert commits since it passed \w+ again "
                     "last pass", page), page


def test_only_a_pass_that_exists_is_called_luck(w: World) -> None:
    git(w, "init")
    for subject, fails in ("base", False), ("culprit", True):
        w.rebuild()
        git(w, "add", "kv")
        git(w, "commit", "-m", subject)
        w.run("gate ./kv", int(fails), bugs=[bug(STALE, "pause")] * fails)
    page = shown(w.last("runs/gates/*"), "")["HTML"]
    assert "commits since" in page and "luck" not in page, page


def test_a_gate_counts_and_names_all_its_retests(w: World) -> None:
    w.suite(scenario("a", "pause"))
    out = w.run(f"{ROWS} --repeat 5", VIOLATION, bugs=[bug(STALE, "pause")]).out
    w.rebuild()
    out = w.run(re.findall("^retest +ordeal (.*)", out, re.M)[0], PASSED).out
    directory = next(d for d in w.paths("runs/gates/*") if f"{d.name}/report.html" in out)
    retests = [t for t in map(json.loads, (directory / "ledger.jsonl").read_text().splitlines())
               if (t.get("purpose"), t.get("state")) == ("retest", "finished")]
    assert len(retests) > 1
    assert_all_have(shown(directory, out), f"retests {len(retests)} runs")
    page = (directory / "report.html").read_text()
    assert all(f'{Path(t["bundle"]).name}/report.html' in page for t in retests), retests


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
