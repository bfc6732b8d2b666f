#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""'ordeal bisect' under simulation, with real git repositories and builds."""
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent / "../lib"))
import host  # noqa: E402

host.need("git", "package:python3-jsonschema")
import jsonschema  # noqa: E402
from simulated import (HERE, INFRA, INSUFFICIENT, KILLED, PASSED, UNKNOWN, USAGE,  # noqa: E402
                       VIOLATION, World, bug, git, run_tests, scenario)

STALE = "linearizable: stale read"
BISECT = "bisect ./row.yaml --build 'sh build' --format json"


def commit(w: World, tag: str, code: str, file: str = "main.src") -> str:
    (w.home / file).write_text(f"{tag} {code}\n")
    git(w, "add", file, "build", "kv/system.yaml")
    git(w, "commit", "-m", f"Commit {tag} \x1b[31m")
    git(w, "tag", tag)
    return git(w, "rev-parse", "HEAD")


def history(w: World, codes: str, probability: float = 1) -> list[str]:
    """Makes a commit for each word. The server is built, and the user's own has the bug."""
    w.keys["bugs"] = [bug(STALE, "pause", probability=probability) | {"code": "BUG"},
                      bug("unexpected_exit: kv") | {"code": "CRASH"}]
    w.write("row.yaml", scenario("row", "pause"))
    w.append("kv/server", "BUG")
    w.append("build", "! grep TYPO *.src && { grep NOTHING *.src || cat *.src >>kv/server; }\n")
    git(w, "init", "-b", "main")
    return [commit(w, f"c{i}", code) for i, code in enumerate(codes.split())]


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def is_clean(w: World) -> bool:
    return not w.paths("cache/worktrees/*") and not w.paths(".git/worktrees/*")


def test_it_finds_a_rare_bug_before_a_lucky_good_commit(w: World) -> None:
    ids = history(w, "ok ok ok BUG BUG BUG BUG BUG", 0.4)
    w.append("main.src", "unfinished work")
    before = git(w, "status", "-sb", "-uno")
    found = w.run(BISECT + " --good c5 --lanes 2", PASSED).json
    assert (found["commit"], found["range"]) == (ids[3], [ids[3]]), found
    assert Path(w.home, found["bundle"], "manifest.json").exists()
    assert len(w.paths("runs/bisects/*/runs/row/2*")) <= 5
    assert git(w, "status", "-sb", "-uno") == before and is_clean(w)


def test_each_commit_is_built_as_its_own_description_says(w: World) -> None:
    """The oldest commits lack the key, and take that of the user's files."""
    ids = history(w, "ok ok BUG")
    w.append("kv/system.yaml", "build: |\n  cd ..\n  cat own.txt >kv/server\n")
    ids.append(commit(w, "c3", "BUG", "own.txt"))
    system = w.home / "kv/system.yaml"
    system.write_text(system.read_text().replace("cat own.txt >kv/server", "sh build; echo mine"))
    assert w.run("bisect row.yaml --format json", PASSED).json["commit"] == ids[2]
    logs = [w.last(f"runs/bisects/*/build-{ids[i][:10]}.log").read_text() for i in (2, 3)]
    assert logs == ["mine\n", ""], logs


def test_free_lanes_run_the_next_commits(w: World) -> None:
    ids = history(w, "ok " * 11 + "BUG " * 9)
    one, many = (w.run(f"{BISECT} --good c0 --lanes {lanes}", PASSED) for lanes in (1, 6))
    assert one.json["commit"] == many.json["commit"] == ids[11]
    assert many.seconds < one.seconds / 2 and is_clean(w), (one.seconds, many.seconds)


def test_a_bundle_from_another_host_tests_this_checkout(w: World) -> None:
    ids = history(w, "ok BUG BUG")
    w.checkout("ci")
    w.append("ci/kv/server", "BUG")
    w.run("run ../row.yaml --clients 7", VIOLATION, where="ci")
    shutil.copytree(w.home / "ci/runs/latest", w.home / "download")
    shutil.rmtree(w.home / "ci")
    done = w.run("bisect ../download --build 'sh build'", PASSED, where="kv")
    assert f"first bad commit, with 99 % confidence: {ids[1][:10]} Commit c1" in done.out
    assert f"of {w.home}\n" in done.err and "\x1b" not in done.out
    repeated = w.load("kv/runs/bisects/*/scenario.yaml")
    assert repeated["workload"]["clients"] == 7, repeated
    assert [(f["fault"], f["optional"]) for f in repeated["nemesis"]["faults"]] == [
        ("pause", False)], repeated


def test_the_bundle_of_a_doubt_is_repeated_under_its_stall(w: World) -> None:
    ids = history(w, "ok ok BUG BUG")
    w.keys["bugs"] = [bug("availability: no-progress", "pause") | {"code": "BUG"}]
    w.write("row.yaml", scenario("row", "kill"))
    w.run("run row.yaml", INFRA, stalled_trials=[1])
    assert w.run("bisect --build 'sh build' --format json", PASSED).json["commit"] == ids[2]


def test_a_bundle_of_steps_keeps_its_nodes_and_window(w: World) -> None:
    history(w, "ok BUG")
    w.keys["bugs"] = [bug(STALE) | {"code": "BUG"}]
    w.write("steps.yaml", scenario("steps") | {"steps": [{"load": 5}, {"fault": "kill"}]})
    w.run("run steps.yaml --nodes 5 --window 7s", VIOLATION)
    w.run("bisect runs/latest --build 'sh build'", PASSED)
    repeated = w.load("runs/bisects/*/scenario.yaml")
    assert (repeated["nodes"], repeated["window"]) == (5, "7000ms") and repeated["steps"], repeated


def test_a_secret_in_a_subject_is_masked(w: World) -> None:
    secret = "Zq81-not-for-logs"
    w.append("kv/.env", f"KEY={secret}\n")
    w.append("kv/system.yaml", f"env: {{KEY: {{secret: KEY, file: {w.home}/kv/.env}}}}\n")
    history(w, "ok")
    commit(w, secret, "BUG")
    for words in BISECT, BISECT.replace("json", "text"):
        done = w.run(words, PASSED)
        assert "Commit ***" in done.out and secret not in done.out + done.err
    assert subprocess.run(["grep", "-r", secret, w.home / "runs"]).returncode == 1


def test_commits_that_cannot_be_tested_leave_a_range(w: World) -> None:
    ids = history(w, "ok ok CRASH NOTHING ok,TYPO BUG BUG")
    found = w.run(BISECT + " --good c0", UNKNOWN).json
    assert (found["commit"], found["range"]) == (None, ids[5:1:-1]), found
    schemas = json.loads((HERE / "../../docs/schemas/output.json").read_text())
    jsonschema.validate(found, schemas["definitions"]["bisect"])
    assert w.run("bisect --resume last --build 'cp main.src kv/server' --format json",
                 PASSED).json["commit"] == ids[5]


def test_a_bug_on_a_merged_branch(w: World) -> None:
    history(w, "ok ok ok ok")
    git(w, "checkout", "-b", "side", "c1")
    ids = [commit(w, f"s{i}", code, "side.src") for i, code in enumerate(["ok", "BUG", "BUG"])]
    git(w, "checkout", "main")
    git(w, "merge", "side")
    assert w.run(BISECT + " --good c3", PASSED).json["commit"] == ids[1]


def test_a_bug_that_returned_is_not_traced_to_its_first_life(w: World) -> None:
    ids = history(w, "ok BUG BUG BUG ok BUG")
    assert w.run(BISECT + " --good c4", PASSED).json["commit"] == ids[5]


def test_it_names_no_commit_without_both_ends(w: World) -> None:
    history(w, "BUG BUG ok")
    w.write("row.yaml", scenario("row", "pause") | {
        "failure_rate": {"failed": 9, "runs": 10, "faults": {"pause": 1}}})
    assert w.run(BISECT + " --bad c1", UNKNOWN).json["answer"] == "no good commit"
    assert w.run(BISECT, UNKNOWN).json["answer"] == "not reproduced"
    err = w.run(BISECT, INFRA, harmless_faults=["pause"]).err
    assert "cannot be tested" in err and "does not count: it lacks a confirmed 'pause'" in err, err
    assert "the key 'build'" in w.run("bisect row.yaml", INFRA).err
    assert is_clean(w)


def test_no_mishap_loses_a_run_or_leaves_a_worktree(w: World) -> None:
    ids = history(w, "ok ok ok BUG BUG BUG")
    resume = "bisect --resume last --format json"
    assert ids[3] in w.run(BISECT + " --budget 15s", INSUFFICIENT).json["range"]
    for after in 4, 5, 7:
        for mishap, status in (("kill", KILLED), ("lose-host", KILLED),
                               ("interrupt", INSUFFICIENT), ("fill-disk", INFRA)):
            w.run(resume, status, mishap=mishap, after=after)
            wait_until(lambda: is_clean(w))
    # A host that loses its power removes nothing.
    git(w, "worktree", "add", "--detach",
        "cache/worktrees/" + w.load("runs/bisects/*/bisect.json")["worktree"])
    found = w.run(resume, PASSED).json
    assert found["commit"] == ids[3] and is_clean(w)
    assert (sum(one["passed"] for one in found["tested"]) ==
            sum(t["status"] == "passed" for t in w.trials()))
    assert w.run(resume.replace("last", found["directory"])).json["runs"] == found["runs"]


def test_a_build_does_not_outlive_a_killed_bisection(w: World) -> None:
    history(w, "ok BUG")
    w.append("hang", f"exec 9>{w.home}/building; flock 9\n"
                     "parent() { cut -d' ' -f4 /proc/$1/stat; }\n"
                     "kill -KILL $(parent $(parent $PPID)); sleep 1000\n")
    w.run(f"bisect row.yaml --build '. {w.home}/hang'", KILLED)
    subprocess.run(["flock", "-w", "60", w.home / "building", "true"], check=True)
    wait_until(lambda: is_clean(w))


def library(w: World, name: str, code: str) -> str:
    """Makes a repository whose file decides whether the server has the bug."""
    path = w.home / "remotes" / name
    path.mkdir(parents=True)
    (path / "code").write_text(code + "\n")
    for words in ["init"], ["add", "."], ["commit", "-m", name]:
        git(w, "-C", str(path), *words)
    return str(path)


def use_library(w: World, name: str, code: str) -> str:
    git(w, "-c", "protocol.file.allow=always", "submodule", "add", "--name", name,
        library(w, name, code), "lib")
    return commit(w, name, "ok")


WITH_LIBRARY = "bisect ./row.yaml --build 'cat lib/code >kv/server' --format json"


def test_submodules_come_from_the_clone_and_leave_its_settings_alone(w: World) -> None:
    history(w, "ok")
    use_library(w, "old", "ok")
    git(w, "rm", "lib")
    culprit = use_library(w, "new", "BUG")
    git(w, "submodule", "deinit", "--force", "lib")
    shutil.rmtree(w.home / "remotes")
    settings = (w.home / ".git/config").read_text()
    assert w.run(WITH_LIBRARY + " --good old", PASSED).json["commit"] == culprit
    assert (w.home / ".git/config").read_text() == settings and is_clean(w)


def test_a_submodule_that_the_clone_lacks_has_the_url_of_its_commit(w: World) -> None:
    history(w, "ok")
    use_library(w, "old", "ok")
    git(w, "rm", "lib")
    shutil.rmtree(w.home / ".git/modules")
    git(w, "config", "submodule.old.url", "/moved")
    culprit = use_library(w, "new", "BUG")
    with mock.patch.dict(os.environ, GIT_ALLOW_PROTOCOL="file"):
        assert w.run(WITH_LIBRARY + " --good old", PASSED).json["commit"] == culprit


def test_a_build_has_no_terminal_to_wait_for(w: World) -> None:
    history(w, "ok BUG")
    done = w.run("bisect row.yaml --build 'read -r answer </dev/tty'", INFRA, terminal=True)
    assert "/dev/tty" in done.out + done.err


def test_recover_removes_the_worktree_of_a_lost_host(w: World) -> None:
    history(w, "ok ok BUG")
    w.run(BISECT + " --budget 15s", INSUFFICIENT)
    git(w, "worktree", "add", "--detach",
        "cache/worktrees/" + w.load("runs/bisects/*/bisect.json")["worktree"])
    assert "1 left behind" in w.run("recover", PASSED).out and is_clean(w)


def test_a_refusal_of_git_reaches_the_user(w: World) -> None:
    history(w, "ok BUG")
    with mock.patch.dict(os.environ, GIT_TEST_ASSUME_DIFFERENT_OWNER="1", LC_ALL="C",
                         GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1"):
        assert "dubious ownership" in w.run(BISECT, INFRA).err
        assert "dubious ownership" in w.run("gate ./row.yaml", VIOLATION).err


def test_mistakes_are_named(w: World) -> None:
    w.write("row.yaml", scenario("row"))
    assert "no git checkout" in w.run(BISECT, USAGE).err
    history(w, "ok BUG")
    w.run("run row.yaml", PASSED, bugs=[])
    for words, text in (("", "has no violation"), ("c0", "--good and --bad"),
                        ("kv", "not the bundle"), ("kv/system.yaml", "not a scenario"),
                        ("row.yaml --good c9", "no commit 'c9'"),
                        ("row.yaml --good c1 --bad c0", "not older"),
                        ("--resume last", "no unfinished"), ("--resume kv", "no bisect.json")):
        assert text in w.run("bisect " + words, USAGE).err, words
    assert not w.paths("runs/bisects")


if __name__ == "__main__":
    sys.exit(run_tests(globals()))
