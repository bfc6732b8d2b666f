#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A week of gates and hunts in a browser, with markup in users' text, as a TAP test."""
import contextlib
import json
import shutil
import subprocess
import sys
from pathlib import Path

import browser
import report
from serve import look

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "suites"))
from week import LOST, MARKUP, World, make_week, serving  # noqa: E402


def add_unsimulated(hunt: Path) -> None:
    """Gives a hunt crash points and a diagnosis, which simulated trials lack."""
    state = json.loads((hunt / "hunt.json").read_text())
    state["crash_points"]["episodes"] = {"restart": {"survived": 6, "failed": 2},
                                         MARKUP: {"earlier": 3, "unvisited": 1}}
    state["properties"] = [{"text": MARKUP, "workload": MARKUP, "state": "untested",
                            "reason": MARKUP, "remedy": MARKUP, "by_class": {MARKUP: 0}}]
    (hunt / "hunt.json").write_text(json.dumps(state))
    finding = state["findings"][0]
    path = hunt / finding["bundle"] / "manifest.json"
    fault = {"id": 1, "fault": MARKUP, "nodes": [MARKUP], "injected_ns": 20 * 10**9,
             "healed_ns": 30 * 10**9}
    path.write_text(json.dumps(json.loads(path.read_text()) | {"faults": [fault], "diagnosis": {
        "checker": finding["checker"], "anomaly": MARKUP, "node": MARKUP, "fault": fault,
        "time_ns": 30 * 10**9}}))


def expect(page: browser.Page, name: str, selector: str, value: str, wanted: object) -> None:
    found = page.ask(f"[...document.querySelectorAll('{selector}')].map(e => {value})")
    report.point(name, [] if found == wanted else [str(found)])


def check_page(page: browser.Page, name: str, url: str, axe: str) -> None:
    for width, scheme in ((390, "dark"), (1280, "light")):
        problems = look(page, url, width, scheme)
        report.shoot(page, f"week-{name}-{scheme}")
        if page.ask("document.images.length") or MARKUP not in page.ask("document.body.innerText"):
            problems.append("users' text is not shown as text")
        report.point(f"{name}, {scheme}", problems + report.barriers(page, axe))


def check_passed_run(page: browser.Page, path: Path) -> None:
    """This run's load began at 0.652 s, and its node reported nothing around a power cut."""
    bundle = Path(__file__).resolve().parent.parent / "released/b1a33368/bundle-passed"
    subprocess.run([report.ORDEAL, "report", bundle, "--output", path], check=True,
                   stdout=subprocess.DEVNULL)
    report.show(page, str(path))
    report.shoot(page, "week-run")
    expect(page, "a report without a violation opens on the load", "#shown",
           "parseFloat(e.textContent)", [0.652])
    expect(page, "a node is down during its power cut", "[data-node]",
           "(([down, cut]) => cut.x <= down.x && down.x < cut.x + cut.width)"
           "(['.down', '.fault'].map(s => e.querySelector(s).getBBox()))",
           [True])


def check_answer_follows(page: browser.Page, w: World, url: str) -> None:
    """The reader has unfolded "Not tested" of a system, and then a gate of it fails."""
    last = "document.querySelector('.system:last-of-type')"
    page.open(url)
    page.ask(f"(e => [e.focus(), e.click()])({last}.querySelector('summary'))")
    w.run("gate ci --system ./locks", 1, bugs=[LOST])
    follows = page.becomes(f"{last}.querySelector('.answer').textContent === 'No'")
    report.point("the answer follows a failed gate", ["it is stale"] * (not follows))
    expect(page, "and what was unfolded keeps the focus", "details[open] > summary",
           "e === document.activeElement", [True])


def main() -> int:
    program, axe, w = browser.find(), report.axe_script(), World(1)
    make_week(w)
    hunt = w.last("runs/ledger/hunts/ledger-*")
    with serving(w.home / "runs") as address, contextlib.closing(browser.Page(program)) as page:
        url = f"http://{address}"
        page.own += (url,)
        check_page(page, "overview", url, axe)
        expect(page, "each system has its answer", ".answer", "e.textContent",
               ["Yes", "No", "Not yet"])
        expect(page, "and its findings", ".system",
               "[...new Set([...e.querySelectorAll('li .tag')].map(t => t.textContent))]",
               [["fixed"], ["open", "accepted"], []])
        check_page(page, "gate", page.ask("document.querySelector('.is-violation h3 a').href"), axe)
        check_page(page, "report", str(hunt / "report.html"), axe)
        add_unsimulated(hunt)
        check_page(page, "hunt", f"{url}/hunts/ledger/hunts/{hunt.name}/", axe)
        expect(page, "bars are as long as their counts", '[aria-label="crash points"] svg',
               "e.querySelector('rect.survived').getBBox().width / "
               "e.querySelector('rect.failed').getBBox().width", [3])
        expect(page, "a violation at a heal is drawn at the end of its fault", ".blamed",
               "Math.abs(e.getBBox().x + e.getBBox().width - "
               "e.parentNode.querySelector('line.failed').getBBox().x) < 1", [True, True])
        kinds = len(json.loads((hunt / "hunt.json").read_text())["faults"])
        expect(page, "a curve rises to the hunt's total", '[aria-label^="Kinds"] text[class=""]',
               "e.textContent", [str(kinds)])
        check_answer_follows(page, w, url)
        check_passed_run(page, w.home / "run.html")
    print(f"1..{report.count}")
    if report.failures:
        print(f"# kept: {w.home}")
        return 1
    shutil.rmtree(w.home)
    return 0


if __name__ == "__main__":
    sys.exit(main())
