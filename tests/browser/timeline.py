#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The timeline of report.html and of the issue, as a TAP test.

Its run is written here: n3 is cut off, n1 succeeds it between two statuses, and
n3 serves a stale read.  Variants have a divergence, a cycle, a crash, and a
million operations.  A second run loses writes in a power cut.  Screenshots stay in browser-shots/.
"""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

import browser
import report
from report import ORDEAL, point
from browser import host

Json = dict[str, Any]
MARKUP = "</script><img src=x onerror=alert(1)><!-- &amp;"
LOGS = [(2.1, "n2", "console.log", "init: service kv: started, pid 9"),
        (3.2, "n2", "daemon.log", "voted for n1 " + MARKUP),
        (3.3, "n1", "daemon.log", "became leader in term 2"),
        (3.4, "n3", "daemon.log", "no response from n1"),
        (3.9, "n3", "daemon.log", "stepping down"),
        (9.0, "n2", "daemon.log", "took a snapshot"),
        *((1.6 + i / 100, "n1", "daemon.log", f"heartbeat {i}") for i in range(700))]


def note(time: float, name: str, node: str, **fields: Any) -> Json:
    return {"time": round(time * 1e9), "type": "note", "f": name, "node": node, "fields": fields}


def operation(time: float, node: str, name: str, value: int, *position: int) -> list[Json]:
    both = {"process": int(node[1]), "f": name, "node": node, "attempt": 1}
    asked = {"key": 0} | ({"value": value, "mutation": True} if name == "write" else {})
    return [both | {"time": round(time * 1e9), "type": "invoke", "fields": asked},
            both | {"time": round(time * 1e9) + 2_000_000, "type": "ok"}
            | ({"pos": position} if position else {"fields": {"value": value}})]


def write_lines(path: pathlib.Path, items: list[Json]) -> None:
    path.write_text("".join(json.dumps(item) + "\n" for item in items))


def write_logs(bundle: pathlib.Path, lines: list[tuple[float, str, str, str]]) -> None:
    (bundle / "nodes.log").write_text(
        "".join(f"{t:12.6f}s  {n:4} {file:16} {text}\n" for t, n, file, text in sorted(lines)))


def failover(work: pathlib.Path) -> pathlib.Path:
    """Returns the bundle, which 'ordeal recover' has checked."""
    bundle = work / "runs/failover/saved"
    bundle.mkdir(parents=True)
    events = [*(note(1, "status", f"n{i}", role=2 - i // 3, term=1, commit=1) for i in (1, 2, 3)),
              *operation(1.5, "n3", "write", 1, 1, 26),
              note(1.9, "exit", "n2", service="kv", signal=9, stopping=True),
              note(3.31, "primary", "n1", term=2),
              *operation(3.5, "n1", "write", 2, 2, 28), *operation(3.6, "n3", "read", 1),
              note(4, "status", "n1", role=1, term=2, commit=28),
              note(4, "status", "n3", role=2, term=2, commit=28), *operation(10, "n1", "read", 2)]
    fault = {"id": 1, "fault": "partition", "nodes": ["n3"], "primary": True}
    rules = ["n3 drop from n1", "n3 drop to n1", "n3 drop to n2", "n3 count from n2"]
    write_lines(bundle / "faults.jsonl", [
        fault | {"time_ns": 3_000_000_000, "stage": "injected"},
        fault | {"time_ns": 3_010_000_000, "stage": "proved", "result": "confirmed",
                 "evidence": {"packets": dict.fromkeys(rules, [0, 1])}},
        fault | {"time_ns": 3_800_000_000, "stage": "healed"}])
    write_logs(bundle, LOGS)
    return recover(work, bundle, events)


def power_cut(work: pathlib.Path) -> pathlib.Path:
    """No status notices the cut. The read at 5.2 s misses the write of 2 s."""
    bundle = work / "runs/cut/saved"
    (bundle / "nodes/n1").mkdir(parents=True)
    (bundle / "nodes/n1/kv.log").touch()
    fault = {"id": 1, "fault": "power-cut", "nodes": ["n1"]}
    write_lines(bundle / "faults.jsonl", [
        fault | {"time_ns": round(time * 1e9), "stage": stage}
        for time, stage in ((3, "journalled"), (3.4, "injected"), (4, "healed"))])
    write_logs(bundle, [(4.1, "n1", "console.log", "init: service kv: started, pid 9"),
                        (4.2, "n1", "daemon.log", "replayed the log")])
    return recover(work, bundle, [
        note(0.5, "status", "n1", role=1, term=1), *operation(1, "n1", "write", 1, 1, 1),
        *operation(2, "n1", "write", 2, 1, 2), *operation(5.2, "n1", "read", 1),
        *operation(12, "n1", "read", 1)])


def recover(work: pathlib.Path, bundle: pathlib.Path, events: list[Json]) -> pathlib.Path:
    name = bundle.parent.name
    meta = {"system": "kv", "scenario": name, "model": "register", "zero_ns": 0}
    write_lines(bundle / "history.jsonl", [{"ordeal-history": 1, "meta": meta}, *events])
    write_lines(bundle / "status.json",
                [{"state": "running", "phase": "report", "scenario": name, "system": "kv"}])
    subprocess.run([ORDEAL, "history", "convert", bundle / "history.jsonl", "--to",
                    bundle / "history.ordeal"], check=True, stdout=subprocess.DEVNULL)
    subprocess.run([ORDEAL, "recover"], check=True, capture_output=True,
                   env={"TMPDIR": str(work), "ORDEAL_OUTPUT": str(work / "runs")})
    return bundle


def text(page: browser.Page, selector: str) -> str:
    """Returns the texts of all such elements, one on each line."""
    return str(page.ask(f"[...document.querySelectorAll({json.dumps(selector)})]"
                        ".map(e => e.textContent).join('\\n')"))


def lacks(where: str, *wanted: str) -> list[str]:
    return [f"no '{part}' in:\n{where}" for part in wanted if part not in where]


def has(where: str, *unwanted: str) -> list[str]:
    return [f"'{part}' in:\n{where}" for part in unwanted if part in where]


def view(page: browser.Page) -> list[float]:
    return [float(n) for n in re.findall(r"[\d.]+", text(page, "#timeline .status"))[:2]]


def check_lanes(page: browser.Page) -> None:
    point("the primary is the successor", lacks(text(page, "#node"), "primary was n1, in term 2"))
    point("the first screen has all nodes' logs before the violation",
          lacks(text(page, "#logged"), "became leader", "voted for n1", "no response")
          + has(text(page, "#logged"), "stepping down"))
    point("each node has a lane",
          lacks(text(page, "[data-node=n1] text"), "backup, term 1", "primary, term 2", "log")
          + lacks(text(page, "[data-node=n3] text"), "primary, term 1", "partition"))
    point("cut links have their direction",
          lacks(text(page, ".links text"), "✕ n1 ↔ n3", "✕ n3 → n2"))
    point("operations have their positions", lacks(text(page, ".operation text"), "@2/28"))
    begin, end = view(page)
    point("it opens at the violation", [] if begin < 3 < 3.6 < end < 6 else [f"{begin}, {end}"])
    point("markup stays text", lacks(text(page, ".moments div"), MARKUP)
          + lacks(text(page, "#logged"), MARKUP)
          + ["an image"] * page.ask("document.images.length"))


def check_input(page: browser.Page) -> None:
    page.ask("document.querySelector('.lanes').focus()")
    views = [view(page)]
    for key in ["+", "ArrowLeft", "v", "0"]:
        page.press(key)
        views.append(view(page))
    first, closer, earlier, again, whole = views
    point("keys zoom and move", [] if first[0] < closer[0] < 3.6 < closer[1] < first[1]
          and earlier[0] < closer[0] and again == first and whole[0] == 0 and whole[1] >= 10
          else [str(views)])
    point("restarts and commits are in the lanes",
          lacks(text(page, "[data-node=n2] text"), "started")
          + lacks(text(page, "[data-node=n1] text"), "commit", "28")
          + lacks(text(page, ".moments div"), "kv exited, signal 9"))
    for key in ["v", "ArrowDown"]:
        page.press(key)
    point("the arrows step through events", lacks(text(page, ".picked"), "3.610 s"))
    for key in [*"/SNAPSHOT", "Enter"]:
        page.press(key)
    begin, end = view(page)
    point("a search goes to its match", lacks(text(page, ".picked"), "took a snapshot")
          + has(text(page, ".moments div"), "heartbeat") + ["not in view"] * (not begin < 9 < end))
    for key in ["Escape", "0"]:
        page.press(key)
    y = page.ask("document.querySelector('.lanes').getBoundingClientRect().y") + 30
    for kind, x in [("mousePressed", 400), ("mouseMoved", 600), ("mouseReleased", 600)]:
        page.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)
    begin, end = view(page)
    point("dragging zooms", [] if 0 < begin < end < 7 else [f"{begin}, {end}"])


def check_address(page: browser.Page) -> None:
    """The reader has just zoomed the timeline."""
    def plotted() -> list[float]:
        return [float(n) for n in re.findall(r"[\d.]+", text(page, "#shown"))]

    zoomed = view(page)
    point("the plots follow the timeline", [str(plotted())] * (plotted() != zoomed))
    page.becomes(f"location.hash.startsWith('#from={int(zoomed[0])}.')")
    page.loaded = False
    page.call("Page.reload")
    page.wait_loaded()
    point("a reload keeps the zoom",
          [f"{view(page)}, {plotted()}"] * (not view(page) == plotted() == zoomed))
    page.ask("document.querySelector('.plot').focus()")
    page.press("+")
    point("the timeline follows the plots",
          [str(view(page))] * (not plotted() == view(page) != zoomed))


def check_power_cut(page: browser.Page, bundle: pathlib.Path) -> None:
    def box(selector: str) -> list[float]:
        return list(page.ask(f"(r => [r.left, r.right])(document.querySelector('{selector}')"
                             ".getBoundingClientRect())"))

    page.call("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1,
              mobile=False)
    page.open(str(bundle / "report.html"))
    report.shoot(page, "timeline-phone")
    line, read = box("line.violation")[0], box("rect.wrong ~ rect")
    point("a loss is marked at the read that proves it, after its fault",
          [f"{line}, {read}"] * (not box(".lanes .fault")[1] < read[0] - 2 <= line <= read[1] + 2))
    point("the timeline fits a phone", [str(box(".lanes svg"))] * (box(".lanes svg")[1] > 390)
          + ["the page is wider"] * page.ask("document.documentElement.scrollWidth > 390"))
    roles = page.ask("[...document.querySelectorAll('.role')].map(e => e.getBoundingClientRect())"
                     f".map(r => r.left <= {line} + 2 && {line} + 2 < r.right)")
    point("a node that serves has its role", [str(roles)] * (roles != [False] * 3 + [True])
          + ["not the primary"] * (box(".role:nth-of-type(4).primary")[0] > line + 2))
    point("a fault has one starting time", lacks(text(page, "h1"), "at 3.0 s")
          + has(text(page, "main > :not(script)"), "3.4 s", "3.400 s"))
    point("a log has its name in the bundle", lacks(text(page, "#logged"), "kv.log | replayed"))
    point("an unmoved view leaves the address alone",
          ["it has a view"] * (page.ask("location.hash") != "") + page.complaints)


def check_issue(bundle: pathlib.Path, work: pathlib.Path) -> None:
    (bundle / "system.json").write_text("{}")
    (bundle / "scenario.yaml").write_text("id: failover\n")
    subprocess.run([ORDEAL, "report", bundle, "--issue", "--output", work / "bug"], check=True,
                   capture_output=True)
    lines = (work / "bug.md").read_text().split("All nodes up to")[1].split("\n\n")[1]
    point("the issue has the same in twenty lines",
          lacks(lines, "n1  primary in term 2", "n2  | voted for", "n3  primary in term 1",
                "partition of n3 until 3.800 s, links n1<>n3 n3>n2", "@2/28", "\n>   3.602 s  n3")
          + has(lines, "stepping down") + ["too long"] * (len(lines.splitlines()) > 20 + 2))


def check_variants(page: browser.Page, bundle: pathlib.Path, work: str) -> None:
    manifest = json.loads((bundle / "manifest.json").read_text())
    manifest["diagnosis"]["agreed_position"] = 26
    for checker in manifest["checkers"]:
        checker["crashes"] = [{"quote": ["no response from n1"]}]
    write_lines(bundle / "manifest.json", [manifest])
    edges = [{"from": 1, "to": 2, "kind": "observed"}, {"from": 2, "to": 1, "kind": "not yet seen"}]
    write_lines(bundle / "analysis.json", [{"anomalies": [{"type": "G-single", "edges": edges}]}])
    page.open(report.report(str(bundle), work, "variants"))
    point("a divergence has the last agreed position", lacks(text(page, "#agreed"), "26"))
    point("a cycle has its graph", lacks(text(page, "svg.cycle text"), "T1", "T2", "wr", "rw"))
    count = text(page, "main > :not(script)").count("no response from n1")
    point("a stack is shown once", [f"{count} times"] * (count != 1) + page.complaints)


def large(work: str) -> str:
    """A bundle with a violation, a million operations and 100,000 log lines."""
    bundle = pathlib.Path(subprocess.check_output(
        [os.path.join(report.BUILD, "make-sample"), work, str(report.MILLION), "violation"],
        text=True).strip())
    write_logs(bundle, [(400, "n1", "x.log", "a rare line"),
                        *((i / 200, f"n{i % 3 + 1}", "x.log", f"{i} {MARKUP * 4}")
                          for i in range(100_000))])
    return str(bundle)


def check_large(page: browser.Page, work: str) -> None:
    page.open(report.report(large(work), work, "large"))
    report.shoot(page, "timeline-large")
    page.ask("document.querySelector('.lanes').focus()")
    for key in [*"0/rare", "Enter"]:
        page.press(key)
    point("a rare line is kept, and omissions are counted",
          lacks(text(page, ".picked"), "a rare line")
          + lacks(text(page, "#timeline .status"), "of kind log") + page.complaints)


def main() -> int:
    program = browser.find()
    with host.work_directory() as work, \
            contextlib.closing(browser.Page(program)) as page:
        bundle = failover(pathlib.Path(work))
        page.open(str(bundle / "report.html"))
        report.shoot(page, "timeline")
        check_lanes(page)
        check_input(page)
        check_address(page)
        point("the browser has no complaint", page.complaints)
        check_issue(bundle, pathlib.Path(work))
        check_variants(page, bundle, work)
        check_large(page, work)
        check_power_cut(page, power_cut(pathlib.Path(work)))
    print(f"1..{report.count}")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
