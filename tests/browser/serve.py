#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The pages of 'ordeal serve' in a browser, as a TAP test.

Over 300 synthetic runs, one of an earlier release and one that runs: no
complaint of the browser, nothing fetched from elsewhere, no barrier that
axe-core finds, in light and dark, on a screen and on a phone; filtering and
comparing with the keyboard; a run that ends while the page is open.
"""
from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import sys

import browser
import report
from browser import host

HERE = os.path.dirname(os.path.abspath(__file__))
RELEASE = os.path.join(HERE, "../released/59e6642")
NEWEST = "queue-cut/20260331T215700Z-0009"
REAL = "sample/20260101T000000Z-0001"
RUNNING = "register-live/20260401T000000Z-0001"
GATE = "tiny-20261220T130751Z-679a"
PAGES = {"list": "/", "trends": "/trends",
         "scenario": "/trends?scenario=queue-cut", "run": f"/runs/{REAL}/",
         "gates": "/gates", "gate": f"/gates/{GATE}/",
         "compare": f"/compare?run={NEWEST}&run={REAL}"}


def make_runs(runs: str) -> None:
    """The last one is that of a driver at work: this process."""
    subprocess.run([sys.executable, os.path.join(
        HERE, "../lib/synthetic_runs.py"), runs, "300"], check=True)
    shutil.copytree(RELEASE + "/bundle-violation", os.path.join(runs, REAL))
    os.makedirs(os.path.join(runs, "gates", GATE))
    shutil.copy(RELEASE + "/gate.json", os.path.join(runs, "gates", GATE))
    subprocess.run([report.ORDEAL, "report", os.path.join(runs, REAL)],
                   check=True, stdout=subprocess.DEVNULL)
    os.makedirs(os.path.join(runs, RUNNING))
    with open("/proc/self/stat", encoding="utf-8") as stat:
        ticks = int(stat.read().rsplit(")", 1)[1].split()[19])
    with open(os.path.join(runs, RUNNING, "status.json"), "w",
              encoding="utf-8") as out:
        json.dump({"state": "running", "phase": "load", "pid": os.getpid(),
                   "start_ticks": ticks, "scenario": "register-live",
                   "time_ns": 12 * 10**9, "left_ns": 8 * 10**9,
                   "system": "replica", "faults": {"current": "kill n2"}}, out)
    with open(os.path.join(runs, RUNNING, "faults.jsonl"), "w", encoding="utf-8") as out:
        print(json.dumps({"id": 1, "fault": "kill", "nodes": ["n2"], "stage": "injected",
                          "time_ns": 10**10}), file=out)


def finish_running(runs: str) -> None:
    """The run ends: with the manifest of another one."""
    with open(os.path.join(runs, NEWEST, "manifest.json"),
              encoding="utf-8") as old:
        manifest = json.load(old)
    manifest |= {"scenario": "register-live",
                 "started_at": "2026-04-01T00:00:00Z"}
    path = os.path.join(runs, RUNNING, "manifest.json")
    with open(path + ".new", "w", encoding="utf-8") as out:
        json.dump(manifest, out)
    os.rename(path + ".new", path)  # the server must not see half of it


def look(page: browser.Page, url: str, width: int, scheme: str) -> list[str]:
    """Opens a page; what is wrong with it."""
    page.call("Emulation.setDeviceMetricsOverride", width=width, height=900,
              deviceScaleFactor=1, mobile=False)
    page.call("Emulation.setEmulatedMedia", features=[
        {"name": "prefers-color-scheme", "value": scheme}])
    page.open(url)
    wide = page.ask("document.documentElement.scrollWidth")
    return page.complaints + (
        [f"{wide} pixels wide on a screen of {width}"] if wide > width else [])


def keyboard(page: browser.Page, url: str) -> list[str]:
    """Filters with Enter, checks two runs with the space bar, compares."""
    page.open(url + "/")
    page.ask("document.querySelector('input[name=text]').focus()")
    for key in "stale":
        page.press(key)
    page.loaded = False
    page.press("Enter")
    page.wait_loaded()
    rows = page.ask("[...document.querySelectorAll('.runs tbody tr')]"
                    ".map(r => r.innerText)")
    problems = [] if rows and all("stale_read" in r for r in rows) else \
        [f"the filter shows {rows}"]
    page.ask("history.back()")
    if not page.becomes("location.search === '' && "
                        "document.querySelector('input[name=text]')?.value === ''"):
        problems.append("after Back, the form is not that of the address")
    page.open(url + "/?text=stale")
    for row in (1, 2):
        page.ask(f"document.querySelector('.runs tbody tr:nth-child({row}) "
                 "input').focus()")
        page.press(" ")
    page.ask("document.querySelector('form[action=\"/compare\"] button')"
             ".focus()")
    page.loaded = False
    page.press("Enter")
    page.wait_loaded()
    heads = page.ask("document.querySelectorAll('thead th a').length")
    return problems + ([] if heads == 2 else [f"{heads} runs are compared"])


def live(page: browser.Page, url: str, runs: str) -> list[str]:
    """The running run is told with its fault, and moves when it has ended."""
    page.open(url + "/")
    told = page.ask("document.querySelector('#running').innerText")
    problems = [] if "kill n2" in told else [f"running: '{told}'"]
    page.open(f"{url}/runs/{RUNNING}/")
    report.shoot(page, "serve-live")
    if not page.ask("document.querySelector('progress')?.value === 12 && "
                    "document.querySelector('.picture .fault')?.textContent === 'kill'"):
        problems.append("a live run has no progress or no timeline")
    page.open(url + "/")
    finish_running(runs)
    if page.becomes("document.querySelector('#running').innerText.trim() === ''"
                    " && document.querySelector('.runs tbody').innerText"
                    ".includes('register-live')"):
        return problems + page.complaints
    return problems + ["the page does not follow the end of the run"]


def judge(page: browser.Page, url: str, runs: str, axe: str) -> None:
    """All points."""
    for name, path in PAGES.items():
        for width, scheme in ((1200, "light"), (390, "dark")):
            shown = f"serve-{name}-{scheme}"
            problems = look(page, url + path, width, scheme)
            report.shoot(page, shown)
            problems += report.barriers(page, axe)
            report.point(shown, problems)
    report.point("a scenario has its plots", look(
        page, url + PAGES["scenario"], 1200, "light") + (
            [] if page.ask("document.querySelectorAll('canvas').length") == 3
            else ["there are not three"]))
    report.point("the report works in its sandbox", look(
        page, f"{url}/runs/{REAL}/report.html", 1200, "light") +
        report.hover_and_zoom(page))
    report.point("the keyboard filters and compares", keyboard(page, url))
    report.point("a page follows a run", live(page, url, runs))


def main() -> int:
    """Skips as a whole without a browser."""
    program = browser.find()
    axe = report.axe_script()
    with host.work_directory() as work:
        runs = os.path.join(work, "runs")
        make_runs(runs)
        os.environ["ORDEAL_CACHE_DIR"] = os.path.join(work, "cache")
        with subprocess.Popen([report.ORDEAL, "serve", runs, "--port", "0"],
                              stdout=subprocess.PIPE, text=True) as server:
            try:
                url = server.stdout.readline().strip().rstrip("/")
                with contextlib.closing(browser.Page(program)) as page:
                    page.own += (url,)
                    judge(page, url, runs, axe)
            finally:
                server.terminate()
    print(f"1..{report.count}")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
