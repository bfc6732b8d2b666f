#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The steps that Ordeal's CI jobs share. Copy it to .ci/ordeal-ci.py in your repository.

restore       copies the branch 'ordeal-findings' of 'origin' into runs/
save          adds the record of findings, and what the hunt has learned, to that branch
pack FILE MB  writes runs/ as a tar.gz file, without the logs and bundles that do not fit
issues        keeps one issue for each finding, on GitHub or GitLab
"""
import email.utils
import gzip
import http.client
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
import urllib.error
import urllib.request
from pathlib import Path
from typing import IO, Any, Callable, Iterable, Iterator, Optional

RUNS, PARTS = Path("runs"), Path("ordeal-parts/runs")
BRANCH = "refs/heads/ordeal-findings"
HUNT_FILES = "hunt.json", "catalogue.json"
LABEL = "ordeal"
BACKOFF_S = 1, 2, 4, 8, 15, 30, 30, 30, 30
RETRY_AFTER_MAX_S = 3600
GIT_SETTINGS = ("user.name=Ordeal", "user.email=ordeal@invalid",
                "core.sparseCheckout=false",  # its patterns would hide our files
                "http.lowSpeedLimit=1", "http.lowSpeedTime=60")


class Failure(Exception):
    """'wait_s' is the least time until a retry, or None if a retry cannot help."""

    def __init__(self, text: str, wait_s: Optional[float] = 0) -> None:
        super().__init__(text)
        self.wait_s = wait_s


def retry(step: Callable[[], Any]) -> Any:
    for backoff_s in BACKOFF_S:
        try:
            return step()
        except Failure as failure:
            if failure.wait_s is None or failure.wait_s > RETRY_AFTER_MAX_S:
                raise
            wait_s = max(failure.wait_s, backoff_s * random.uniform(0.8, 1.2))
            print(f"{failure}; retrying in {wait_s:.0f} s", file=sys.stderr)
            time.sleep(wait_s)
    return step()


def git(*words: str, text: str = "") -> str:
    settings = [word for one in GIT_SETTINGS for word in ("-c", one)]
    done = subprocess.run(["git", *settings, *words], input=text, stdout=subprocess.PIPE,
                          errors="surrogateescape", check=False)
    if done.returncode != 0:
        raise Failure(f"'git {' '.join(words)}' failed")
    return done.stdout.strip()


def fetch() -> str:
    """Returns the branch's commit, or "" if it has none. An unreachable origin is an error."""
    if not git("ls-remote", "origin", BRANCH):
        return ""
    git("fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "origin", BRANCH)
    return git("rev-parse", "FETCH_HEAD")


def restore() -> None:
    """It is retried as a whole, because a partial clone fetches files when it reads them."""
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


def keep_records(tree: str) -> None:
    """A file of the record never changes, so only a damaged one may be replaced."""
    for name in git("diff-index", "--cached", "-z", "--name-only", "--diff-filter=MT", tree,
                    "--", ":/findings").split("\0")[:-1]:
        old = git("rev-parse", f"{tree}:{name}")
        if git("cat-file", "-s", old) != "0" and (
                not name.endswith(".json") or read_object(os.fsencode(git("show", old)))):
            print(f"{name} differs from the saved one, which stays.", file=sys.stderr)
            git("update-index", "--cacheinfo", f"100644,{old},{name}")


def commit_onto(tip: str) -> str:
    """Returns the tip itself if there is nothing to add."""
    git("read-tree", tip or "--empty")
    before = git("write-tree")
    for top in PARTS, RUNS:
        if any(top.glob("findings/*")):
            git(f"--work-tree={top}", "add", "-f", "--ignore-removal", "findings")
    keep_records(before)
    for hunt in sorted(RUNS.glob("hunts/*")):
        if not is_restored(hunt) and all((hunt / one).exists() for one in HUNT_FILES):
            stage_hunt(hunt)
    tree = git("write-tree")
    if tree == before:
        return tip
    return git("commit-tree", tree, *(["-p", tip] if tip else []),
               text=f"Record a test of {git('rev-parse', 'HEAD')}\n")


def push() -> None:
    tip = fetch()
    while (commit := commit_onto(tip)) != tip:
        try:
            git("push", "--quiet", "--no-verify", "origin", f"{commit}:{BRANCH}")
            return
        except Failure:
            time.sleep(random.uniform(0.5, 3))
            tip, tried = fetch(), tip
            if tip == tried:  # no other job was faster
                raise


def save() -> None:
    try:
        retry(push)
    except Failure as failure:
        raise Failure(f"{failure}, so the findings are not saved. May this job push to {BRANCH}? "
                      "To save them later, unpack its artifact in a clone, and run 'save'.")


class Archive:
    """A tar file keeps links, permissions, and names that a service would refuse.

    Each addition is a gzip member of its own, so one that is too large can be cut off again."""

    class Full(Exception):
        pass

    def __init__(self, file: IO[bytes]) -> None:
        self.file, self.limit = file, float("inf")

    def write(self, data: Any) -> int:
        if self.file.tell() + len(data) > self.limit:
            raise self.Full
        return self.file.write(data)

    def flush(self) -> None:
        self.file.flush()

    def add(self, paths: Iterable[Path], choose: Any = None) -> bool:
        """Returns whether they fit."""
        start = self.file.tell()
        try:
            with gzip.GzipFile("", "wb", 6, self) as member:
                tar = tarfile.TarFile(fileobj=member, mode="w")  # closing it would end the archive
                for path in paths:
                    tar.add(path, filter=choose)
        except self.Full:
            self.file.seek(start)
            self.file.truncate()
        return self.file.tell() > start


def read_object(text: bytes) -> Any:
    """A killed job may have torn it."""
    try:
        return json.loads(text)
    except ValueError:
        return {}


def list_signatures() -> dict[str, set[str]]:
    """By the name of a bundle. A run that has passed may have exceeded a limit of its gate."""
    trials = (read_object(line) for ledger in RUNS.glob("*/*/ledger.jsonl")
              for line in ledger.read_bytes().splitlines())
    return {Path(trial["bundle"]).name: {finding["signature"] for finding in trial["findings"]}
            for trial in trials if trial.get("bundle") and trial.get("findings")}


def size(path: Path) -> int:
    return sum(file.lstat().st_size for file in [path, *path.rglob("*")])


def split(bundle: Path) -> tuple[list[Path], list[Path]]:
    """Returns what repeats and checks a run, and the rest, smallest first."""
    names = "manifest.json", "analysis.json", "plan.json", "scenario.yaml", "system.json", \
        "repro.sh", "history.ordeal", "workloads", "replay.json"
    paths = sorted(bundle.iterdir(), key=size)
    return [one for one in paths if one.name in names], [o for o in paths if o.name not in names]


def plan_pieces(bundles: list[Path]) -> list[list[Path]]:
    """The histories of violations come first, and of those one for each signature."""
    signatures, shown = list_signatures(), set[str]()
    ranks: list[list[list[Path]]] = [[], [], [], [], []]
    for bundle in sorted(bundles, key=size):
        status = read_object((bundle / "manifest.json").read_bytes()).get("status")
        if "-canary" in bundle.parent.name:
            ranks[4].append([bundle])
        elif status == "violation" or bundle.name in signatures:
            (history, rest), own = split(bundle), signatures.get(bundle.name, {bundle.parent.name})
            ranks[own <= shown].append(history)
            ranks[2].extend([one] for one in rest)
            shown |= own
        else:
            ranks[4 if status == "passed" else 3].append([bundle])
    return [piece for rank in ranks for piece in rank]


def pack(name: str, megabytes: str) -> None:
    def without_bundles(entry: tarfile.TarInfo) -> Any:
        path = Path(entry.name)
        if entry.isdir() and all((path / one).exists() for one in ("manifest.json", "plan.json")):
            bundles.append(path)
            return None
        return None if is_restored(path) else entry

    bundles: list[Path] = []
    RUNS.mkdir(exist_ok=True)
    end = gzip.compress(bytes(2 * tarfile.BLOCKSIZE))
    with open(name, "wb") as file:
        archive = Archive(file)
        archive.add([RUNS], without_bundles)
        archive.limit = float(megabytes) * 1e6 - len(end)
        for piece in plan_pieces(bundles):
            # Without its history, a violation can still be repeated.
            for path in [] if archive.add(piece) else piece:
                if len(piece) == 1 or not archive.add([path]):
                    print(f"{name} has no space for {path}.")
        file.write(end)


def advised_wait_s(error: urllib.error.HTTPError, said: str) -> Optional[float]:
    """GitHub also answers 403 at a rate limit, and then wants a minute unless it says more."""
    after = error.headers.get("Retry-After", "").strip()
    if after.isdecimal():
        return int(after)
    if date := email.utils.parsedate_tz(after):
        return email.utils.mktime_tz(date) - time.time()
    if error.code in (403, 429) and error.headers.get("X-RateLimit-Remaining") == "0":
        return int(error.headers.get("X-RateLimit-Reset", 0)) - time.time() + 1
    if error.code == 429 or (error.code == 403 and "rate limit" in said.lower()):
        return 60
    return 0 if error.code >= 500 or error.code == 408 else None


class Tracker:
    """The issues with our label. Each title ends with a key in brackets."""

    def __init__(self) -> None:
        self.gitlab = "GITLAB_CI" in os.environ
        self.url, self.job = (text.format_map(os.environ) for text in (
            ("{CI_API_V4_URL}/projects/{CI_PROJECT_ID}/issues", "{CI_PIPELINE_URL}")
            if self.gitlab else
            ("{GITHUB_API_URL}/repos/{GITHUB_REPOSITORY}/issues",
             "{GITHUB_SERVER_URL}/{GITHUB_REPOSITORY}/actions/runs/{GITHUB_RUN_ID}")))
        self.number = "iid" if self.gitlab else "number"
        self.issues = self.read_issues()

    def call(self, method: str, path: str, **fields: Any) -> Any:
        request = urllib.request.Request(
            self.url + path, json.dumps(fields).encode() if fields else None,
            {"Content-Type": "application/json"}, method=method)
        request.add_unredirected_header("Authorization", "Bearer " + os.environ["ISSUES_TOKEN"])
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            said = " ".join(error.read(500).decode(errors="replace").split())
            raise Failure(f"{method} issues{path}: {error.code} {said}",
                          advised_wait_s(error, said))
        except (OSError, http.client.HTTPException, ValueError) as error:
            raise Failure(f"{method} issues{path}: {error}")

    def read_page(self, page: int) -> list[Any]:
        issues = self.call("GET", f"?labels={LABEL}&state=all&per_page=100&page={page}")
        if not isinstance(issues, list) or not all(
                isinstance(one, dict) and {self.number, "title", "state"} <= one.keys()
                for one in issues):
            raise Failure(f"GET issues: this is no list of issues: {json.dumps(issues)[:200]}")
        return issues

    def list_issues(self) -> Iterator[Any]:
        for page in itertools.count(1):
            issues = retry(lambda: self.read_page(page))
            if not issues:
                return
            yield from issues

    def read_issues(self) -> dict[str, Any]:
        """Returns the newest one for each key."""
        return {key: issue for issue in sorted(self.list_issues(), key=lambda one: one[self.number])
                for key in re.findall(r"\[([\w-]+)\]$", issue["title"])}

    def is_open(self, key: str) -> bool:
        return key in self.issues and self.issues[key]["state"] != "closed"

    def file(self, key: str, title: str, text: str) -> None:
        """A request that has failed may have filed it."""
        tries = itertools.count()

        def attempt() -> None:
            if next(tries) > 0:
                self.issues = self.read_issues()
            if not self.is_open(key):
                self.call("POST", "", title=f"Ordeal: {title} [{key}]",
                          labels=LABEL if self.gitlab else [LABEL],
                          **{"description" if self.gitlab else "body": text})

        retry(attempt)

    def post(self, key: str, title: str, text: str, close: bool = False) -> None:
        """Files the issue, or else sets its state and comments on it.

        A locked issue takes no comment, so one that is also closed gets a successor."""
        text += f"\n\nCommit {git('rev-parse', 'HEAD')}, tested in {self.job}"
        issue = self.issues.get(key)
        if issue is None:
            return self.file(key, title, text)
        path = f"/{issue[self.number]}"
        locked = issue.get("locked") or issue.get("discussion_locked")
        if locked and not self.is_open(key):
            return self.file(key, title, f"{text}\n\nIts earlier issue is #{issue[self.number]}.")
        if self.gitlab:
            retry(lambda: self.call("PUT", path, state_event="close" if close else "reopen"))
        else:
            retry(lambda: self.call("PATCH", path, state="closed" if close else "open"))
        path += "/notes" if self.gitlab else "/comments"
        if not locked:
            retry(lambda: self.call("POST", path, body=text))


def is_on_default_branch() -> bool:
    env = os.environ
    if "GITLAB_CI" in env:
        return env.get("CI_COMMIT_BRANCH") == env["CI_DEFAULT_BRANCH"]
    if env.get("GITHUB_EVENT_NAME") == "schedule":  # it runs on no other branch
        return True
    event = json.loads(Path(env["GITHUB_EVENT_PATH"]).read_bytes())
    return env["GITHUB_REF"] == f"refs/heads/{event['repository']['default_branch']}"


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
    failed = []

    def post(key: str, title: str, text: str, close: bool = False) -> None:
        try:
            tracker.post(key, title, text, close)
        except Failure as failure:
            print(f"[{key}]: {failure}", file=sys.stderr)
            failed.append(key)

    for finding in result.get("tracked", []):
        key, state = finding["id"], finding["state"]
        # A signature may quote a log line. As code, it mentions nobody.
        title = "`" + " ".join(finding["signature"].replace("`", "'").split())[:200] + "`"
        if state == "fixed" and tracker.is_open(key) and is_on_default_branch():
            post(key, title, "Repeated runs have shown that it is fixed.", close=True)
        elif state in ("open", "returned"):
            explained = True
            if (finding["failed_now"] or key not in tracker.issues
                    or (state == "returned" and not tracker.is_open(key))):
                post(key, title, f"{title} {'is open' if state == 'open' else 'is back'}. "
                     "It blocks releases until it is fixed, or accepted as known.")
    status = result.get("status", "unfinished")
    if status != "passed" and not (status == "violation" and explained):
        post("job", "a job did not pass", f"Its status is `{status}`.")
    if failed:
        raise Failure(f"these issues are not up to date: {', '.join(failed)}")


def main(command: str = "", *arguments: str) -> None:
    commands: dict[tuple[str, int], Any] = {
        ("restore", 0): lambda: retry(restore), ("save", 0): save, ("pack", 2): pack,
        ("issues", 0): issues}
    if (command, len(arguments)) not in commands:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as scratch:
        os.environ["GIT_INDEX_FILE"] = scratch + "/index"  # not that of the checkout
        try:
            commands[command, len(arguments)](*arguments)
        except (OSError, Failure) as error:
            sys.exit(f"ordeal-ci.py {command}: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])
