#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Follows every link of real gates in a browser, on disk and in 'ordeal serve', as a TAP test.

A project passes its gate, and then commits a bug. The commands that its reports print are run from
the project's folder. The nightly adds a hunt, and the commands that take minutes.
"""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

import browser
import report
from browser import host
from report import point

TESTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS / "suites"))
from week import serving  # noqa: E402

NIGHTLY = bool(os.environ.get("ORDEAL_NIGHTLY"))
QUICK = r"ordeal history cat |.*/repro\.sh$"
ROW = {"id": "crash", "window": "3s", "workload": {"name": "set", "clients": 2, "rate": 40},
       "evidence": {"operations": 1}, "nemesis": {
           "budget": {"nodes_down": "all"}, "start_after": "0s",
           "faults": [{"fault": "kill", "target": "all", "at": "500ms", "duration": "200ms"}]}}


class Project:
    def __init__(self, home: Path) -> None:
        self.home = home
        self.commands: dict[str, None] = {}  # in the order in which reports print them
        shutil.copytree(TESTS / "released/680be5f4/home/faulty", home / "kv")
        (home / "suite.yaml").write_text(json.dumps({"id": "tiny", "runs": [{"scenario": ROW}]}))
        (home / ".gitignore").write_text("runs\ncache\n")
        self.shell("git init -q")

    def shell(self, command: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(
            command, shell=True, cwd=self.home, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=1800, env={
                **{k: v for k, v in os.environ.items() if k != "ORDEAL_OUTPUT"},
                "PATH": f"{report.BUILD}:{os.environ['PATH']}", "ORDEAL_PROVIDER": "local"})

    def commit(self, subject: str) -> None:
        self.shell(f"git add -A && git -c user.name=a -c user.email=a@example.org commit -qm "
                   f"'{subject}'").check_returncode()

    def campaign(self, name: str, command: str, status: int) -> Path:
        """Returns the directory of the new gate or hunt."""
        before = set(self.home.glob("runs/[gh]*s/*"))
        done = self.shell(f"ordeal {command} --lanes 1")
        point(f"{name} ends with {status}", [done.stdout] * (done.returncode != status))
        self.commands |= dict.fromkeys(re.findall(r"^ *\w+ +((?:ordeal|sh) .*)", done.stdout, re.M))
        return next(d for d in set(self.home.glob("runs/[gh]*s/*")) - before if not d.is_symlink())


def is_report(url: str) -> bool:
    return bool(re.search(r"^file:.*/report\.html$|^http://[^/]*/(runs|gates|hunts)/.*/$", url))


def crawl(page: browser.Page, start: str) -> tuple[dict[str, set[str]], list[str], list[str]]:
    """Returns the reports with their links, the commands in them, and what is wrong."""
    links: dict[str, set[str]] = {}
    ids, commands, problems, waiting = {}, [], [], [start]
    for url in waiting:
        page.open(url if url.startswith("http:") else urllib.request.url2pathname(url[7:]))
        problems += [f"{url}: {complaint}" for complaint in page.complaints]
        links[url] = set(page.ask("[...document.links].map(a => a.href)"))
        ids[url] = page.ask("[...document.querySelectorAll('[id]')].map(e => e.id)")
        commands += page.ask("[...document.querySelectorAll('code.command')]"
                             ".map(e => e.textContent)")
        targets = {urllib.parse.urldefrag(link).url for link in links[url]}
        waiting += sorted(filter(is_report, targets - set(waiting)))
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for link in sorted(set().union(*links.values())):
        url, anchor = urllib.parse.urldefrag(link)
        if not url.startswith(page.own):
            problems.append(f"{link} leads elsewhere")
            continue
        try:
            opener.open(url).close()
        except urllib.error.URLError as error:
            problems.append(f"{link}: {error}")
        if anchor and "=" not in anchor and anchor not in ids.get(url, []):
            problems.append(f"{link}: no such anchor")
    return links, commands, problems


def check_links(page: browser.Page, project: Project, name: str, start: str) -> None:
    links, commands, problems = crawl(page, start)
    runs = [url for url in links if url in links[start] and re.search(r"/\d{8}T\w+-\w{4}/", url)]
    point(f"{name}: all links of {len(links)} reports lead somewhere", problems)
    point(f"{name}: it links to runs, and they link back and to their files",
          ["no run"] * (not runs) + [
              f"{run} lacks {wanted}" for run in runs
              for wanted in (start, "/history.ordeal", "/nodes.log", "/repro.sh")
              if not any(link.endswith(wanted) for link in links[run])])
    project.commands |= dict.fromkeys(commands)


def check_findings(page: browser.Page, address: str, gate: Path) -> None:
    """The gate has found lost writes."""
    page.open(f"http://{address}/")
    targets = page.ask("[...document.querySelectorAll('.tracked li')]"
                       ".map(e => e.querySelector('a')?.href ?? '')")
    point("each finding of the first page links to a run",
          [str(targets)] * (not targets or not all("/runs/" in url for url in targets)))
    for text, found in ("Lost+Writes", True), ("no+lost+write", True), ("lost+partition", False):
        page.open(f"http://{address}/?text={text}")
        rows = page.ask("document.querySelectorAll('table.runs tbody tr').length")
        point(f"the filter {text} finds runs: {found}", [str(rows)] * (bool(rows) != found))
    for width in 390, 1200:
        page.call("Emulation.setDeviceMetricsOverride", width=width, height=900,
                  deviceScaleFactor=1, mobile=False)
        page.open(str(gate / "report.html"))
        tag, words, mark = places = page.ask(
            "['.tracked .tag', '.tracked li > .dim', 'line.failed'].map(s =>"
            " [...document.querySelectorAll(s)].find(e => e.checkVisibility())"
            ".getBoundingClientRect().toJSON())")
        point(f"at {width} px, a finding's words stand beside its state",
              [str(places)] * (words["left"] < tag["right"]))
        point("and the gate's picture shows its mark",
              [str(places)] * (not 0 < mark["left"] < width))


def check_history(page: browser.Page, address: str, gate: Path) -> None:
    """A finding leads to its witness, and that to the events of the history."""
    for name, url in (("on disk", str(gate / "report.html")),
                      ("in serve", f"http://{address}/gates/{gate.name}/")):
        page.open(url)
        page.loaded = False
        page.ask("document.querySelector('.tracked li a').click()")
        page.wait_loaded()
        number = page.ask("(a => (a.click(), a.text))(document.querySelector(':target a'))")
        opened = page.becomes(
            f"document.querySelector('.events .chosen')?.dataset.event == {number}")
        report.shoot(page, "history")
        found = page.ask("(e => (e.value = 'FAULT kill', e.dispatchEvent(new Event('input')),"
                         " [...document.querySelectorAll('.events div')].map(e => e.textContent)))"
                         "(document.querySelector('#events input'))")
        point(f"{name}: a witness opens the history at its event, which can be searched",
              ["not opened"] * (not opened) + page.complaints
              + [str(found)] * (not found or not all("kill" in line for line in found)))
    page.open(page.ask("location.href.split('#')[0]") + "history.html?text=ok+add&from=20")
    lines = page.ask("document.getElementById('lines').textContent").splitlines()
    point("the server searches the whole history", [str(lines)] * (
        not lines or not all(" add " in line and int(line.split()[0]) >= 20 for line in lines)))


def check_commands(project: Project) -> None:
    """A verdict is a result; a usage error or a missing file is not. Of commands that differ only
    in their runs, the first and the last stand for all."""
    kinds: dict[str, list[str]] = {}
    for command in project.commands:
        if NIGHTLY or re.match(QUICK, command):
            kinds.setdefault(re.sub(r"[^/]*/\d{8}T\w+-\w{4}|\d+", "", command), []).append(command)
    point("reports print commands", [str(kinds)] * (len(kinds) < 2))
    for same in kinds.values():
        for command in {same[-1], same[0] if NIGHTLY else same[-1]}:
            done = project.shell(command)
            point(command.replace(str(project.home), "."),
                  [done.stdout] * (done.returncode not in (0, 1)))


def main() -> int:
    program = browser.find()
    host.need("local-nodes")
    with host.work_directory() as work, contextlib.closing(browser.Page(program)) as page:
        project, gate = Project(Path(work, "a project")), "gate ./suite.yaml --system ./kv"
        project.commit("Store sets")
        campaigns = {"a passed gate": project.campaign("a gate", gate, 0)}
        with open(project.home / "kv/system.yaml", "a", encoding="utf-8") as system:
            system.write("env: {BUG: lose}\n")
        project.commit("Lose writes")
        campaigns["a failed gate"] = project.campaign("the next gate", gate, 1)
        if NIGHTLY:
            campaigns["a hunt"] = project.campaign(
                "a hunt", "hunt ./kv --workload set --time 30s --max-findings 1 --no-shrink", 1)
        with serving(project.home / "runs") as address:
            page.own += (f"http://{address}",)
            for name, path in campaigns.items():
                check_links(page, project, f"{name} on disk", (path / "report.html").as_uri())
                check_links(page, project, f"{name} in serve",
                            f"http://{address}/{path.parent.name}/{path.name}/")
            check_findings(page, address, campaigns["a failed gate"])
            check_history(page, address, campaigns["a failed gate"])
        check_commands(project)
    print(f"1..{report.count}")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
