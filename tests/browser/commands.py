#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Copies each command from the pages of gates and hunts, and runs it, as a TAP test.

The pages lie in a download of the output directory, and the commands run in another clone.
The trials are simulated; git, the builds and the browser are real.
"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import browser
import report
from report import point

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "suites"))
from simulated import (KILLED, PASSED, PROGRAM, VIOLATION, World, bug, git,  # noqa: E402
                       scenario)
from week import serving  # noqa: E402

STALE, LOST = "linearizable: register, stale read", "linearizable: register, lost write"
GATE = "gate ./nightly.yaml --system ./kv"
FIRST_SCREEN = "h1, #suspected, #promises, #next .command, #next .copy"


def commit(w: World, subject: str, source: str) -> None:
    (w.home / "kv/main.src").write_text(f"{subject} {source}\n")
    git(w, "add", "kv/main.src", "kv/system.yaml", "nightly.yaml")
    git(w, "commit", "-m", subject)
    shutil.copy(w.home / "kv/main.src", w.home / "kv/server")


def make_project(w: World) -> None:
    w.keys["bugs"] = [bug(signature, "kill") | {"code": "BUG"} for signature in (LOST, STALE)]
    w.tolerate("crash, pause")
    w.append("kv/system.yaml", "build: cp main.src 'server'\n")
    w.write("nightly.yaml", {
        "id": "nightly", "provider": "local",
        "runs": [{"scenario": scenario(f"with-{fault}", fault)} for fault in ("kill", "pause")]})
    git(w, "init", "-b", "main")
    commit(w, "Store registers", "ok")


def click(page: browser.Page, element: str) -> None:
    x, y = page.ask(f"(e => (e.scrollIntoView({{block: 'center'}}), (r => [r.x + 3, r.y + 5])"
                    f"(e.getClientRects()[0])))({element})")
    for kind in "mousePressed", "mouseReleased":
        page.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)


def copy_commands(page: browser.Page, name: str, url: str) -> list[str]:
    """Returns what the buttons copy. A click on a command selects the same."""
    page.open(url)
    page.ask("document.querySelectorAll('details').forEach(e => e.open = true);"
             "addEventListener('copy', () => window.copied = `${getSelection()}`)")
    commands, problems = [], []
    for i in range(page.ask("document.querySelectorAll('.command').length")):
        element = f"document.querySelectorAll('.command')[{i}]"
        click(page, element)
        selected = page.ask("`${getSelection()}`")
        page.ask("getSelection().empty(); window.copied = ''")
        click(page, f"{element}.nextElementSibling")
        commands.append(page.ask("window.copied").strip())
        if not commands[-1] == selected.strip() == page.ask(f"{element}.textContent").strip():
            problems.append(f"copied '{commands[-1]}', selected '{selected}'")
    point(f"{name}: a click selects each of {len(commands)} commands, and its button copies it",
          problems + page.complaints + ["none"] * (not commands))
    return list(dict.fromkeys(commands))


def paste(w: World, clone: Path, command: str) -> "subprocess.CompletedProcess[str]":
    w.write("world.yaml", w.keys)
    return subprocess.run(
        ["sh", "-c", command], cwd=clone, text=True, stdin=subprocess.DEVNULL, timeout=300,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env={k: v for k, v in os.environ.items() if k != "ORDEAL_OUTPUT"} | {
            "PATH": f"{w.home}/bin:{os.environ['PATH']}", "ORDEAL_CACHE_DIR": f"{w.home}/cache",
            "ORDEAL_WORLD": f"{w.home}/world.yaml"})


def check_download(page: browser.Page, w: World, name: str, campaign: Path) -> None:
    """Nothing of the project is where it was when the page was written."""
    download, clone = w.home / f"{name}'s download", w.home / f"{name} clone"
    shutil.copytree(w.home / "runs", download, symlinks=True)
    git(w, "clone", ".", str(clone))
    shutil.copy(w.home / "kv/server", clone / "kv")
    for old in "runs", "kv":
        (w.home / old).rename(w.home / f"{old}.away")
    path = download / campaign.relative_to(w.home / "runs") / "report.html"
    commands = copy_commands(page, name, str(path))
    point(f"{name}: it offers a bisection and a retest",
          [word for word in ("ordeal bisect", "&& ordeal gate") if word not in " ".join(commands)])
    for command in commands:
        done = paste(w, clone, command.replace(" --repeat auto", ""))  # not simulated
        wanted = PASSED if re.match("ordeal (bisect|shrink)", command) else VIOLATION
        point(f"{name}: {command.splitlines()[0].replace(str(w.home), '')[:90]}",
              [done.stdout] * (done.returncode != wanted or (
                  "bisect" in command and not done.stdout.endswith(" Cache reads\n"))))
    (clone / "kv/main.src").write_text("fixed\n")
    git(w, "-C", str(clone), "commit", "-am", "Fix")
    done = paste(w, clone, next(c for c in commands if "&& ordeal gate" in c))
    point(f"{name}: after the fix, the same retest shows it",
          [done.stdout] * (done.returncode != PASSED or "\nfixed " not in done.stdout))
    for old in "runs", "kv":
        (w.home / f"{old}.away").rename(w.home / old)


def check_first_screen(page: browser.Page, gate: Path) -> None:
    page.open(str(gate / "report.html"))
    report.shoot(page, "commands-gate")
    shown = page.ask(f"[...document.querySelectorAll('{FIRST_SCREEN}')].filter(e => "
                     "e.checkVisibility())"
                     ".map(e => [e.innerText, e.getBoundingClientRect().bottom])")
    text = " ".join(words for words, bottom in shown if bottom < 800)
    point("a failed gate's first screen has the commits to suspect and one command",
          [str(shown)] * ("Cache reads" not in text or text.count("ordeal ") != 1))
    nights = page.ask("[...document.querySelectorAll('.tracked li')]"
                      ".map(e => e.querySelectorAll('.nights-strip .failed').length)")
    point("two symptoms are one finding, with a mark for each night",
          [str(nights)] * (nights != [2]))


def answer(page: browser.Page, url: str) -> str:
    page.open(url)
    return page.ask("document.querySelector('.answer').textContent")


def check_running(page: browser.Page, w: World, url: str) -> None:
    """The file of a killed gate is that of a running one."""
    before = set(w.paths("runs/gates/nightly-*"))
    w.run(GATE, KILLED, mishap="kill", after=8)
    gate, = set(w.paths("runs/gates/nightly-*")) - before
    page.open(f"{url}/gates/{gate.name}/")
    rows = page.ask("document.querySelector('progress')?.max")
    point("a running gate shows its progress", [page.ask("document.body.innerText")] * (rows != 2))
    shutil.rmtree(gate)


def main() -> int:
    program, w = browser.find(), World(1)
    (w.home / "bin").mkdir()
    (w.home / "bin/ordeal").symlink_to(PROGRAM)
    make_project(w)
    w.run(GATE, PASSED)
    with contextlib.closing(browser.Page(program)) as page:
        with serving(w.home / "runs") as address:
            page.own += (f"http://{address}",)
            check_running(page, w, f"http://{address}")
        for subject, source in ("Add a flag", "ok"), ("Cache reads", "BUG"), ("Log more", "BUG"):
            commit(w, subject, source)
        for _ in range(2):
            w.run(GATE, VIOLATION)
        gate = max(w.paths("runs/gates/nightly-*"), key=lambda d: (d / "gate.json").stat().st_mtime)
        check_first_screen(page, gate)
        check_download(page, w, "gate", gate)
        w.run("hunt ./kv --time 10m", VIOLATION)
        hunt = w.last("runs/hunts/kv-*")
        shrunk = json.loads((hunt / "hunt.json").read_text())["findings"][0]["shrunk"]
        point("the hunt has shrunk its finding", [str(shrunk)] * (not shrunk["smaller"]))
        check_download(page, w, "hunt", hunt)
        with serving(w.home / "runs") as address:
            url = f"http://{address}"
            page.own += (url,)
            served = copy_commands(page, "serve", f"{url}/gates/{gate.name}/")
            point("a served command has whole paths",
                  [c for c in served if "ordeal bisect" in c and str(w.home) not in c])
            point("the answer is no", [a for a in [answer(page, url)] if a != "No"])
        commit(w, "Fix reads", "ok")
        w.run("gate release-gate --system ./kv --provider local", PASSED)
        with serving(w.home / "runs") as address:
            page.own += (f"http://{address}",)
            point("and after the fix, yes",
                  [a for a in [answer(page, f"http://{address}")] if a != "Yes"])
    print(f"1..{report.count}")
    if report.failures:
        print(f"# kept: {w.home}")
        return 1
    shutil.rmtree(w.home)
    return 0


if __name__ == "__main__":
    sys.exit(main())
