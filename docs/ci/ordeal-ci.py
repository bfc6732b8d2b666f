#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The steps that Ordeal's CI jobs share. Copy it to .ci/ordeal-ci.py in your repository.

restore       copies the branch 'ordeal-findings' of 'origin' into runs/
save          adds the record of findings, and what the hunt has learned, to that branch
pack FILE MB  writes runs/ as a tar.gz file, without the bundles that do not fit
issues        keeps one issue for each finding, on GitHub or GitLab
"""
import itertools
import json
import os
import random
import re
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Any, Iterator

RUNS, PARTS = Path("runs"), Path("ordeal-parts/runs")
BRANCH = "refs/heads/ordeal-findings"
HUNT_FILES = "hunt.json", "catalogue.json"
PUSH_TRIES = 20
LABEL = "ordeal"


def git(*words: str, text: str = "") -> str:
    return subprocess.run(
        ["git", "-c", "user.name=Ordeal", "-c", "user.email=ordeal@invalid", *words],
        input=text, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def fetch() -> str:
    """Returns the branch's commit, or "" if it has none. An unreachable origin is an error."""
    if not git("ls-remote", "origin", BRANCH):
        return ""
    git("fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "origin", BRANCH)
    return git("rev-parse", "FETCH_HEAD")


def restore() -> None:
    RUNS.mkdir(exist_ok=True)
    if tip := fetch():
        git(f"--work-tree={RUNS}", "read-tree", "--reset", "-u", tip)
    else:
        print(f"origin has no {BRANCH} yet, so no earlier finding is known.")


def is_restored(hunt: Path) -> bool:
    return hunt.parent == RUNS / "hunts" and not (hunt / "ledger.jsonl").exists()


def stage_hunt(hunt: Path) -> None:
    """A hunt learns only from the newest one on the same target, so it replaces the others."""
    def target(state: Any) -> Any:
        return state["system"], state["provider"], state["options"].get("knobs")

    new = json.loads((hunt / "hunt.json").read_text())
    if "part" in new:
        return
    for old in git("ls-files", "-z", "hunts/*/hunt.json").split("\0")[:-1]:
        if target(json.loads(git("show", f":{old}"))) == target(new):
            git("rm", "-rfq", "--cached", os.path.dirname(old))
    git(f"--work-tree={RUNS}", "add", "-f", *(f"hunts/{hunt.name}/{one}" for one in HUNT_FILES))


def commit_onto(tip: str) -> str:
    """Returns the tip itself if there is nothing to add."""
    git("read-tree", tip or "--empty")
    before = git("write-tree")
    for top in PARTS, RUNS:
        if any(top.glob("findings/*")):
            git(f"--work-tree={top}", "add", "-f", "--ignore-removal", "findings")
    for hunt in sorted(RUNS.glob("hunts/*")):
        if not is_restored(hunt) and all((hunt / one).exists() for one in HUNT_FILES):
            stage_hunt(hunt)
    tree = git("write-tree")
    if tree == before:
        return tip
    return git("commit-tree", tree, *(["-p", tip] if tip else []),
               text=f"Record a test of {git('rev-parse', 'HEAD')}\n")


def save() -> None:
    tip = fetch()
    for _ in range(PUSH_TRIES):
        commit = commit_onto(tip)
        if commit == tip or subprocess.call(
                ["git", "push", "--quiet", "--no-verify", "origin", f"{commit}:{BRANCH}"]) == 0:
            return
        time.sleep(random.uniform(0.5, 3))
        tip, tried = fetch(), tip
        if tip == tried:  # no other job was faster
            break
    sys.exit(f"The findings are not saved: allow this job to push to {BRANCH}.")


def pack(name: str, megabytes: str) -> None:
    """A tar file keeps links, permissions, and names that a service would refuse."""
    def size(bundle: Path) -> int:
        return sum(file.lstat().st_size for file in bundle.rglob("*"))

    def priority(bundle: Path) -> tuple[bool, bool, int]:
        status = json.loads((bundle / "manifest.json").read_text())["status"]
        return status == "passed" or "-canary" in str(bundle), status != "violation", size(bundle)

    def without_bundles(entry: tarfile.TarInfo) -> Any:
        path = Path(entry.name)
        if entry.isdir() and all((path / one).exists() for one in ("manifest.json", "plan.json")):
            bundles.append(path)
            return None
        return None if is_restored(path) else entry

    bundles: list[Path] = []
    RUNS.mkdir(exist_ok=True)
    with open(name, "wb") as file, tarfile.open(fileobj=file, mode="w:gz") as archive:
        archive.add(RUNS, filter=without_bundles)
        for bundle in sorted(bundles, key=priority):
            if file.tell() + size(bundle) <= float(megabytes) * 1e6:
                archive.add(bundle)
            else:
                print(f"{name} has no space for {bundle}.")


class Tracker:
    """The issues with our label. Each title ends with a key in brackets."""

    def __init__(self) -> None:
        self.gitlab = "GITLAB_CI" in os.environ
        self.url, self.job = (text.format_map(os.environ) for text in (
            ("{CI_API_V4_URL}/projects/{CI_PROJECT_ID}/issues", "{CI_PIPELINE_URL}")
            if self.gitlab else
            ("{GITHUB_API_URL}/repos/{GITHUB_REPOSITORY}/issues",
             "{GITHUB_SERVER_URL}/{GITHUB_REPOSITORY}/actions/runs/{GITHUB_RUN_ID}")))
        self.issues = {key: issue for issue in self.list_issues()
                       for key in re.findall(r"\[([\w-]+)\]$", issue["title"])}

    def call(self, method: str, path: str, **fields: Any) -> Any:
        request = urllib.request.Request(
            self.url + path, json.dumps(fields).encode() if fields else None,
            {"Content-Type": "application/json"}, method=method)
        request.add_unredirected_header("Authorization", "Bearer " + os.environ["ISSUES_TOKEN"])
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def list_issues(self) -> Iterator[Any]:
        for page in itertools.count(1):
            issues = self.call("GET", f"?labels={LABEL}&state=all&per_page=100&page={page}")
            if not issues:
                return
            yield from issues

    def is_open(self, key: str) -> bool:
        return key in self.issues and self.issues[key]["state"] != "closed"

    def post(self, key: str, title: str, text: str, close: bool = False) -> None:
        """Files the issue, or else comments on it and sets its state."""
        text += f"\n\nCommit {git('rev-parse', 'HEAD')}, tested in {self.job}"
        if key not in self.issues:
            self.call("POST", "", title=f"Ordeal: {title} [{key}]",
                      labels=LABEL if self.gitlab else [LABEL],
                      **{"description" if self.gitlab else "body": text})
        elif self.gitlab:
            path = f"/{self.issues[key]['iid']}"
            self.call("POST", path + "/notes", body=text)
            self.call("PUT", path, state_event="close" if close else "reopen")
        else:
            path = f"/{self.issues[key]['number']}"
            self.call("POST", path + "/comments", body=text)
            self.call("PATCH", path, state="closed" if close else "open")


def load_result() -> Any:
    """Only a gate or a hunt that has ended in this job has a junit.xml."""
    kind = "gate" if (RUNS / "gates").exists() else "hunt"
    ended = sorted(RUNS.glob(f"{kind}s/*/junit.xml"))
    return json.loads(ended[-1].with_name(f"{kind}.json").read_text()) if ended else {}


def issues() -> None:
    if not os.environ.get("ISSUES_TOKEN"):
        print("ISSUES_TOKEN is not set, so no issue is filed.")
        return
    tracker, result, explained = Tracker(), load_result(), False
    for finding in result.get("tracked", []):
        key, state = finding["id"], finding["state"]
        # A signature may quote a log line. As code, it mentions nobody.
        title = "`" + " ".join(finding["signature"].replace("`", "'").split())[:200] + "`"
        if state == "fixed" and tracker.is_open(key):
            tracker.post(key, title, "Repeated runs have shown that it is fixed.", close=True)
        elif state in ("open", "returned"):
            explained = True
            if finding["failed_now"] or key not in tracker.issues:
                tracker.post(key, title, f"{title} {'is open' if state == 'open' else 'is back'}. "
                             "It blocks releases until it is fixed, or accepted as known.")
    status = result.get("status", "unfinished")
    if status != "passed" and not (status == "violation" and explained):
        tracker.post("job", "a job did not pass", f"Its status is `{status}`.")


def main(command: str = "", *arguments: str) -> None:
    commands: dict[tuple[str, int], Any] = {
        ("restore", 0): restore, ("save", 0): save, ("pack", 2): pack, ("issues", 0): issues}
    if (command, len(arguments)) not in commands:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as scratch:
        os.environ["GIT_INDEX_FILE"] = scratch + "/index"  # not that of the checkout
        try:
            commands[command, len(arguments)](*arguments)
        except (OSError, subprocess.CalledProcessError) as error:
            sys.exit(f"ordeal-ci.py {command}: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])
