#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""report.html in a browser, as a TAP test: report.py [BUNDLE...]

Without arguments: bundles of earlier releases, a sample with a violation and
one of a million attempts.  Of each page: no complaint of the browser, nothing
fetched, hovering and zooming work, with the keyboard too, and axe-core finds
nothing that keeps people out.  Screenshots stay in browser-shots/.
"""
from __future__ import annotations

import base64
import contextlib
import glob
import hashlib
import os
import subprocess
import sys
import tempfile

import browser
from browser import host

HERE = os.path.dirname(os.path.abspath(__file__))
BUILD = os.path.abspath(os.environ.get("ORDEAL_BUILDDIR",
                                       os.path.join(HERE, "../../build")))
ORDEAL = os.path.join(BUILD, "ordeal")
SHOTS = os.path.join(BUILD, "browser-shots")
AXE = "axe-core@4.14.2"
AXE_FILE = "package/axe.min.js"
AXE_SHA256 = "4f9b0b180ddb9182920e95d5ae9cf1c4d55b71b9ceacf1d1cf42b06b13de7e34"
MILLION = 1_000_000
# Whatever the history's size.  tests/bench/bench-report has the times.
PAGE_BYTES_MAX = 4 << 20
# What the first screen tells of a violation.
TOLD = ["wrong", "due", "fault", "node", "logged"]

count = failures = 0


def point(name: str, problems: list[str]) -> None:
    """One TAP point: no problem is a pass."""
    global count, failures
    count += 1
    failures += bool(problems)
    print("not " * bool(problems) + f"ok {count} - {name}", flush=True)
    for problem in problems:
        print("#   " + problem.replace("\n", "\n#   "))


def axe_script() -> str:
    """Returns axe-core.  It is fetched with npm once, into the build tree."""
    path = os.path.join(BUILD, AXE + ".js")
    if not os.path.exists(path):
        host.need("npm")
        with tempfile.TemporaryDirectory(dir=BUILD) as new:
            subprocess.run(["npm", "pack", "--loglevel=error",
                            "--no-update-notifier", AXE], cwd=new, check=True,
                           timeout=300, stdout=subprocess.DEVNULL)
            subprocess.run(["tar", "-xzf", *os.listdir(new), AXE_FILE],
                           cwd=new, check=True)
            os.rename(os.path.join(new, AXE_FILE), path)
    with open(path, "rb") as file:
        script = file.read()
    if hashlib.sha256(script).hexdigest() != AXE_SHA256:
        os.remove(path)
        sys.exit(f"Bail out! {AXE} does not have the expected checksum")
    return script.decode()


def barriers(page: browser.Page, axe: str) -> list[str]:
    """What axe-core finds, by rule, with the first place."""
    page.ask(axe + ";0")
    found = page.ask(
        "axe.run().then(r => r.violations.map(v => `${v.id}: ${v.help}: "
        "${v.nodes.length} times, ${v.nodes[0].html.slice(0, 200)}`))")
    return list(found)


def hover_and_zoom(page: browser.Page) -> list[str]:
    """The mouse over the points names an event; keys change what is shown."""
    problems = []
    page.ask("document.querySelectorAll('.plot')[2].scrollIntoView()")
    box = page.ask("(() => { const r = document.querySelectorAll('.u-over')[2]"
                   ".getBoundingClientRect(); return [r.x, r.y, r.width, "
                   "r.height]; })()")
    page.point(box[0] + box[2] / 2, box[1] + box[3] / 2)
    if not page.becomes("document.querySelector('.read').textContent"
                        ".includes('--event')"):
        problems.append("hovering tells nothing")
    page.ask("document.querySelector('.plot').focus()")
    page.press("0")
    before = page.ask("document.querySelector('#shown').textContent")
    page.press("+")
    if page.ask("document.querySelector('#shown').textContent") == before:
        problems.append("the key + does not zoom")
    page.press("0")
    if page.ask("document.querySelector('#shown').textContent") != before:
        problems.append("the key 0 does not show the whole run")
    page.ask("scrollTo(0, 0)")
    return problems


def first_screen(page: browser.Page) -> list[str]:
    """What a violation's first screen must tell, and the picture's begin."""
    problems = []
    for name in TOLD + ["verdict"]:
        bottom = page.ask(f"(e => e === null || e.textContent.trim() === '' "
                          f"? -1 : e.getBoundingClientRect().bottom)"
                          f"(document.getElementById('{name}'))")
        if not 0 < bottom <= 900:
            problems.append(f"'{name}' is not on the first screen: {bottom}")
    return problems


def shoot(page: browser.Page, name: str) -> None:
    """A picture of the whole page."""
    os.makedirs(SHOTS, exist_ok=True)
    shot = page.call("Page.captureScreenshot", captureBeyondViewport=True)
    with open(os.path.join(SHOTS, name + ".png"), "wb") as out:
        out.write(base64.b64decode(shot["data"]))


def show(page: browser.Page, path: str) -> None:
    """Opens a page and waits until it is drawn."""
    page.open(path)
    page.ask("new Promise(done => requestAnimationFrame(() => "
             "requestAnimationFrame(() => done(0))))")


def judge(page: browser.Page, name: str, path: str, axe: str) -> None:
    """All points of one page."""
    show(page, path)
    problems = hover_and_zoom(page)
    if page.ask("document.querySelector('.badge.violation') !== null "
                "&& document.querySelector('#wrong ~ #due') !== null"):
        problems += first_screen(page)
    shoot(page, name)
    point(f"{name}: reads, hovers and zooms", problems + page.complaints)
    point(f"{name}: accessible", barriers(page, axe))


def report(bundle: str, work: str, name: str) -> str:
    """Writes the report beside the bundle; its path."""
    path = os.path.join(work, name + ".html")
    subprocess.run([ORDEAL, "report", bundle, "--output", path], check=True,
                   timeout=120)
    size = os.path.getsize(path)
    point(f"{name}: the page fits", [f"{size} bytes"] * (size > PAGE_BYTES_MAX))
    return path


def samples(work: str) -> dict[str, str]:
    """Bundles by name."""
    found = {"-".join(d.split("/")[-3:-1]): d for d in
             sorted(glob.glob(os.path.join(HERE, "../released/*/bundle-*/")))}
    for name, words in {"sample-violation": ["5000", "violation"],
                        "sample-million": [str(MILLION)]}.items():
        made = subprocess.run([os.path.join(BUILD, "make-sample"), work, *words],
                              check=True, stdout=subprocess.PIPE, text=True)
        found[name] = made.stdout.strip()
    return found


def main() -> int:
    """Skips as a whole without a browser."""
    program = browser.find()
    axe = axe_script()
    with host.work_directory() as work:
        bundles = {os.path.basename(os.path.abspath(b)): b
                   for b in sys.argv[1:]} or samples(work)
        with contextlib.closing(browser.Page(program)) as page:
            for name, bundle in bundles.items():
                judge(page, name, report(bundle, work, name), axe)
    print(f"1..{count}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
