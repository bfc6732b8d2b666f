#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The shipped CI jobs over several nights, with simulated trials.

Each job runs in a fresh clone, and has only what its own steps restore.
"""
import concurrent.futures
import html
import json
import os
import re
import shutil
import sys
import tarfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

host.need("git", "curl", "package:python3-yaml")
from jobs import Runner  # noqa: E402
from simulated import (INSUFFICIENT, PASSED, USAGE, VIOLATION, Json, World, bug,  # noqa: E402
                       run_tests, scenario)

STALE = "linearizable: register, stale read"
HELPER = "python3 .ci/ordeal-ci.py "


class Project(Runner):
    def __init__(self, w: World, service: str = "github") -> None:
        super().__init__(w.home / service, "./{}.yaml", "ordeal-sim")
        self.world, self.start, self.head = w, getattr(self, service), ""
        self.env |= {"ORDEAL_WORLD": f"{w.home}/world.yaml", "TMPDIR": str(w.home),
                     "XDG_RUNTIME_DIR": str(w.home), "ORDEAL_CACHE_DIR": f"{w.home}/cache"}
        self.settings["SPLIT"] = "1m"
        w.checkout(f"{service}/release")
        w.tolerate("crash", f"{service}/release")
        rows = [{"scenario": scenario(name, *["kill"] * 3, window_s=30) | {"provider": name}}
                for name in ("local", "libvirt")]
        w.write(f"{service}/release/nightly.yaml", {"id": "nightly", "runs": rows[:1]})
        w.write(f"{service}/release/release-gate.yaml",
                {"id": "release-gate", "release": True, "runs": rows})

    def commit(self, code: str, *subjects: str) -> None:
        for subject in subjects:
            (self.checkout / "kv/server").write_text(f"{code} {subject}\n")
            self.head = subject.replace(" ", "-")
            self.tag(self.head, subject)

    def play(self, chance: float, status: int, night: bool = True, kind: str = "-machines",
             only: str | None = None, **keys: Json) -> None:
        self.world.write("world.yaml", self.world.keys | keys | {
            "bugs": [bug(STALE, "kill", probability=chance) | {"code": "FAST", "scenario": only}]})
        shutil.rmtree(self.cache, ignore_errors=True)  # no verdict may depend on it
        assert self.start(self.head, night, kind) == status, self.log.read_text()[-2500:]

    def release(self, chance: float, status: int) -> None:
        self.play(chance, status, night=False)

    def gate(self) -> Json:
        return json.loads(self.page().with_name("gate.json").read_text())

    def expect(self, finding: str, issue: str) -> None:
        assert [one["state"] for one in self.gate()["tracked"]] == [finding], self.gate()["tracked"]
        assert ([(STALE in one["title"], one["state"]) for one in self.site.issues] ==
                [(True, issue)]), self.site.issues


def seven_nights(p: Project, kind: str) -> None:
    p.commit("", "Add the store")
    p.play(1, PASSED, kind=kind)
    p.commit("FAST", "Speed up reads", "Explain snapshots")
    p.play(0, PASSED, kind=kind)
    assert not p.site.issues

    p.commit("FAST", "Explain votes", "Explain terms")
    p.play(1, VIOLATION, kind=kind)
    p.expect("open", "open")
    # The page's good commit is the lucky one. Its scenario is downloaded into a clone.
    page = re.sub("</?span[^>]*>", "", p.page().read_text())
    file, options = re.findall(r"ordeal bisect (\S+)([^<]*)", page)[0]
    shutil.copy(p.page().with_name(Path(file).name), p.home / "download.yaml")
    p.must(f"ordeal bisect ../download.yaml {html.unescape(options)} | "
           "grep 'first bad commit.*Speed up reads'")

    # The suite's own row is lucky, so only a retest can show the bug.
    p.must("""sed -i 's/"id": "local"/"id": "lucky"/' nightly.yaml""")
    p.commit("FAST", "Fix a typo")
    p.play(1, VIOLATION, kind=kind, only="local")
    p.release(0, VIOLATION)
    p.expect("open", "open")
    assert p.gate()["parts"]["count"] == 2

    (p.checkout / "kv/known-findings.yaml").write_text(
        json.dumps([{"signature": STALE, "link": "issue", "faults": ["kill"]}]))
    p.commit("", "Fix the stale read")
    p.play(1, PASSED, kind=kind)
    p.expect("fixed", "closed")

    p.commit("FAST", "Speed up reads again")
    p.play(1, VIOLATION, kind=kind)
    p.expect("returned", "open")

    p.commit("", "Fix the stale read again, and slow down elections")
    p.play(1, PASSED, kind=kind, failover_ms=8000)
    assert [s["signature"] for s in p.gate()["suspects"]] == ["time without service rose: crash"]
    p.release(1, PASSED)
    p.expect("fixed", "closed")


def test_seven_nights(w: World) -> None:
    seven_nights(Project(w), "-machines")


def test_seven_nights_on_gitlab(w: World) -> None:
    seven_nights(Project(w, "gitlab"), "")


def test_flaky_servers_and_sparse_checkouts_lose_nothing(w: World) -> None:
    for service, kind in ("github", ""), ("gitlab", ""), ("gitlab", "-machines"):
        shutil.rmtree(w.home / service, ignore_errors=True)
        p = Project(w, service)
        p.site.flaky = p.sparse = True
        p.commit("FAST", "Add the store")
        p.play(1, VIOLATION, kind=kind)
        p.expect("open", "open")
        assert len(p.site.issues[0]["posts"]) == 1 and len(p.site.notices) == bool(kind)
        p.commit("", "Fix the stale read")
        p.play(1, PASSED, kind=kind)
        p.expect("fixed", "closed")
        assert p.site.now_s() > 0 and p.gate()["record"]["earlier_gates"] == 1


def test_only_the_default_branch_closes_an_issue(w: World) -> None:
    for service in "github", "gitlab":
        p = Project(w, service)
        p.commit("FAST", "Add the store")
        p.play(1, VIOLATION, kind="")
        p.commit("", "Fix the stale read")
        for p.branch, issue in ("fix", "open"), ("main", "closed"):
            p.play(1, PASSED, kind="")
            p.expect("fixed", issue)


def test_each_issue_is_on_its_own(w: World) -> None:
    p = Project(w)
    p.commit("", "Add the store")
    tracked = [{"id": key, "signature": key, "state": "returned", "failed_now": True}
               for key in ("gone", "locked", "new")]
    w.append(f"{p.checkout}/runs/gates/a/junit.xml", "")
    w.write(f"{p.checkout}/runs/gates/a/gate.json", {"status": "violation", "tracked": tracked})
    p.site.issues += [{"number": 0, "title": "[gone]", "state": "closed", "transferred": True},
                      {"number": 1, "title": "[locked]", "state": "closed", "locked": True}]
    for posts in 1, 2:
        assert p.sh(HELPER + "issues", ISSUES_TOKEN="token", GITHUB_API_URL=p.site.url,
                    GITHUB_REPOSITORY="a/b", GITHUB_SERVER_URL="server", GITHUB_RUN_ID="7") == 1
        assert [(one["title"].split()[-1], len(one["posts"])) for one in p.site.issues[2:]] \
            == [("[locked]", posts), ("[new]", posts)], p.site.issues
    assert "This issue is gone" in p.log.read_text() and p.site.now_s() == 0


def test_a_returned_finding_is_reopened_on_a_quiet_night(w: World) -> None:
    p = Project(w)
    p.commit("", "Add the store")
    tracked = [{"id": "back", "signature": "back", "state": "returned", "failed_now": False}]
    w.append(f"{p.checkout}/runs/gates/a/junit.xml", "")
    w.write(f"{p.checkout}/runs/gates/a/gate.json", {"status": "violation", "tracked": tracked})
    p.site.issues.append({"number": 0, "title": "[back]", "state": "closed", "posts": []})
    for odd in [], [b'{"message": "maintenance"}', b"[1]", b"\xff"]:
        p.site.odd_responses = odd
        p.must(HELPER + "issues", ISSUES_TOKEN="token", GITHUB_API_URL=p.site.url,
               GITHUB_REPOSITORY="a/b", GITHUB_SERVER_URL="server", GITHUB_RUN_ID="7")
        assert [(one["state"], len(one["posts"])) for one in p.site.issues] == [("open", 1)]


def test_a_damaged_record_never_replaces_a_good_one(w: World) -> None:
    p = Project(w)
    p.commit("", "Add the store")
    p.clone(p.head, work := p.new_workspace(), deep=False, may_push=True)
    (work / "runs/findings").mkdir(parents=True)
    night, good = work / "runs/findings/night.json", '{"good": 1}'
    for text, kept in ("{", "{"), (good, good), ("", good), ('{"good": 2}', good):
        night.write_text(text)
        assert p.sh(f"{HELPER}save; rm {night}; {HELPER}restore", work) == 0
        assert night.read_text() == kept


def test_a_night_that_cannot_save_files_its_issue_and_fails(w: World) -> None:
    p = Project(w, "gitlab")
    p.commit("FAST", "Add the store")
    w.append(f"{p.home}/origin/hooks/pre-receive", "#!/bin/sh\nexit 1\n")
    (p.home / "origin/hooks/pre-receive").chmod(0o755)
    for kind in "", "-machines":
        p.site.issues.clear()
        p.play(0, 1, kind=kind)
        p.play(1, VIOLATION, kind=kind)
        p.expect("open", "open")


def test_a_refused_tag_is_refused_again(w: World) -> None:
    for service in "github", "gitlab":
        p = Project(w, service)
        p.commit("FAST", "Add the store")
        p.release(1, VIOLATION)
        p.release(0, VIOLATION)


def test_a_killed_night_keeps_its_finding(w: World) -> None:
    p = Project(w)
    p.commit("FAST", "Add the store")
    p.play(1, 137, kind="", mishap="kill", after=8)
    assert "unfinished" in p.site.issues[0]["posts"][0]
    p.release(0, VIOLATION)


def test_hunts_in_parts_learn_and_block_releases(w: World) -> None:
    for service in "github", "gitlab":
        p = Project(w, service)
        p.settings["BUDGET"] = "3m"
        p.commit("FAST", "Add the store")
        p.play(0, PASSED, kind="-parts")
        first, = p.workspaces[-1].glob("runs/hunts/kv-*")
        p.play(1, VIOLATION, kind="-parts")
        part = json.loads(max(p.workspaces[-2].glob("runs/hunts/kv-*/hunt.json")).read_text())
        assert part["continues"] == first.name
        p.release(0, VIOLATION)
        p.expect("open", "open")
        assert len(list(p.workspaces[-1].glob("runs/hunts/*"))) == 1


def test_a_derived_release_gate_fits_the_parts_of_its_plan(w: World) -> None:
    p = Project(w)
    w.tolerate("crash, pause, partition", "github/release")
    p.suite = "{}"
    p.commit("", "Add the store")
    p.settings |= {"BUDGET": "60m", "SPLIT": "100h"}
    p.release(0, INSUFFICIENT)
    p.settings["SPLIT"] = "50m"
    p.release(0, PASSED)
    assert "never split" in w.run("plan ./kv release-gate --split 1s", USAGE).err


def test_concurrent_jobs_lose_nothing_and_errors_are_loud(w: World) -> None:
    p = Project(w)
    p.commit("", "Add the store")
    for number in range(5):
        p.clone(p.head, p.new_workspace(), deep=False, may_push=number > 0)
        w.append(f"{p.workspaces[-1]}/runs/findings/{number}.json", "{}")
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        assert list(pool.map(lambda at: p.sh(HELPER + "save", at), p.workspaces)) == [1, 0, 0, 0, 0]
    work = p.workspaces[0]
    assert p.sh(HELPER + 'restore; test -z "$(git status -s)"', work) == 0
    assert len(list(work.glob("runs/findings/*"))) == 5
    shutil.rmtree(p.home / "origin")
    assert p.sh(HELPER + "restore", work) == 1


def test_an_artifact_fits_its_limit_with_the_violation(w: World) -> None:
    w.suite(scenario("a"), scenario("b", "pause"), scenario("c"))
    w.run("gate ./rows.yaml", VIOLATION, bugs=[bug(STALE, "pause")])
    for bundle in w.paths("runs/?/2*"):
        (bundle / "gc-12:00:01.log").write_bytes(os.urandom(600_000))
    p = Project(w)
    assert p.sh(f"python3 {p.checkout}/.ci/ordeal-ci.py pack runs.tar.gz 1", w.home) == 0
    with tarfile.open(w.home / "runs.tar.gz") as archive:
        assert [name.split("/")[1] for name in archive.getnames() if ":" in name] == ["b"]


def test_logs_never_keep_a_history_out_of_the_artifact(w: World) -> None:
    w.suite(scenario("a", "pause"), scenario("b", "pause"), scenario("c", "kill"))
    w.run("gate ./rows.yaml", VIOLATION, bugs=[bug(STALE, "pause"), bug("set-full: lost", "kill")])
    for bundle in w.paths("runs/?/2*"):
        extra = 50_000 * "abc".index(bundle.parent.name)
        (bundle / "history.ordeal").write_bytes(os.urandom(350_000 + extra))
        (bundle / "nodes.log").write_text("debug: nothing to do\n" * 200_000)
        (bundle / "core").write_bytes(os.urandom(1_100_000))
    p = Project(w)
    assert p.sh(f"python3 {p.checkout}/.ci/ordeal-ci.py pack runs.tar.gz 1; mkdir got\n"
                "tar -xf runs.tar.gz -C got", w.home) == 0
    assert (w.home / "runs.tar.gz").stat().st_size <= 1e6
    for name, rows in ("history.ordeal", "ac"), ("nodes.log", "abc"), ("plan.json", "abc"):
        assert "".join(path.parts[-3] for path in w.paths(f"got/runs/?/2*/{name}")) == rows, name
    assert "no space for runs/b/" in p.log.read_text()


if __name__ == "__main__":
    sys.exit(run_tests({name: test for name, test in globals().items()
                        if name in sys.argv[1:] or not sys.argv[1:]}))
