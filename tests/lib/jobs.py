# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of the shipped jobs, as their services would.

This build stands in for the tarball and the packages, so commands that need root are only noted.
"""
import gzip
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import yaml
from ci_services import GitHub, GitLab, Site

SOURCE, BUILD = (Path(os.environ[f"ORDEAL_{name}DIR"]).resolve() for name in ("SRC", "BUILD"))


def load(name: str) -> list[Any]:
    return list(yaml.safe_load_all((SOURCE / name).read_text()))


class Runner:
    """A user's home, with a checkout in release/ and its origin.

    'suite' replaces that of the jobs; {} in it stands for theirs."""

    def __init__(self, home: Path, suite: str, program: str = "ordeal") -> None:
        self.home, self.checkout, self.log = home, home / "release", home / "log"
        self.suite, self.site, self.cache = suite, Site(home), home / "ci-cache"
        self.branch, self.sparse = "main", False
        self.workspaces: list[Path] = []
        (self.checkout / ".ci").mkdir(parents=True)
        for name in "ordeal-ci.py", "gitlab-machines.yml":
            shutil.copyfile(SOURCE / "docs/ci" / name, self.checkout / ".ci" / name)
        self.bin = home / "ordeal/build"
        self.bin.mkdir(parents=True)
        # Ordeal builds its guest image with the real apt-get.
        self.add_program("ordeal", f'PATH={shlex.quote(os.environ["PATH"])} '
                                   f'exec {shlex.quote(str(BUILD / program))} "$@"')
        for name in "apt-get", "useradd", "sudo":
            self.add_program(name, f'echo {name} "$@" >>"$HOME/noted"')
        # The helper's waits take virtual time.
        self.add_program("python3", "exec " + shlex.join([sys.executable, "-c", f"""
import runpy, sys, time
time.sleep = lambda seconds: print(seconds, file=open({str(self.site.sleeps)!r}, "a"), flush=True)
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name="__main__")"""]) + ' "$@"')
        debs = home / "debs.tar"
        debs.write_bytes(gzip.compress(bytes(10240)))
        self.env = {name: value for name, value in os.environ.items()
                    if name not in ("ORDEAL_OUTPUT", "ORDEAL_PROVIDER", "ORDEAL_VERBOSE")}
        self.env.pop("GITLAB_CI", None)
        self.env.setdefault("XDG_CACHE_HOME", str(Path.home() / ".cache"))
        self.env |= {"HOME": str(home), "PATH": f"{self.bin}:{os.environ['PATH']}",
                     "NOTIFY_URL": self.site.url + "/hook", "no_proxy": "127.0.0.1"}
        self.settings = {"BUDGET": "40m", "ORDEAL_DEBS": debs.as_uri(),
                         "ORDEAL_TARBALL": debs.as_uri(),
                         "ORDEAL_SHA256": hashlib.sha256(debs.read_bytes()).hexdigest()}

    def add_program(self, name: str, script: str) -> None:
        (self.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.bin / name).chmod(0o755)

    def sh(self, script: str, where: Path | None = None, **variables: str) -> int:
        variables["SUITE"] = self.suite.format(variables.get("SUITE"))
        with open(self.log, "a") as log:
            return subprocess.run(["sh", "-eux", "-c", script], cwd=where or self.checkout,
                                  env=self.env | variables | self.settings, stdout=log, stderr=log,
                                  stdin=subprocess.DEVNULL, check=False).returncode

    def must(self, script: str, **variables: str) -> None:
        assert self.sh(script, **variables) == 0, self.log.read_text()[-3000:]

    def tag(self, name: str, subject: str) -> None:
        self.must("git init -qb main; git init -qb main --bare ../origin; echo runs >.gitignore\n"
                  "git -C ../origin config uploadpack.allowFilter true\n"
                  'git add .; git -c user.name=x -c user.email=x@example.org commit -qm "$TEXT"\n'
                  'git tag "$TAG"; git push -q ../origin "$TAG" HEAD:refs/heads/main',
                  TAG=name, TEXT=subject)

    def new_workspace(self) -> Path:
        self.site.seen.clear()
        self.workspaces.append(self.home / f"jobs/{len(self.workspaces)}/work")
        self.workspaces[-1].mkdir(parents=True)
        return self.workspaces[-1]

    def clone(self, tag: str, to: Path, deep: bool, may_push: bool) -> None:
        self.must(shlex.join([
            "git", "clone", "-q", "-c", "advice.detachedHead=false", "-b", tag,
            *([] if deep else ["--depth=1"]),
            *([] if may_push else ["-c", "remote.origin.pushurl=/dev/null"]),
            *(["--filter=blob:none", "--no-checkout"] if self.sparse else []),
            (self.home / "origin").as_uri(), str(to)]))
        if self.sparse:  # as with 'sparse-checkout' of actions/checkout
            self.must('cd "$TO"; git sparse-checkout set .ci kv; git checkout -q', TO=str(to))
        if self.site.flaky:
            self.must(shlex.join(["git", "-C", str(to), "remote", "set-url", "origin",
                                  self.site.url + "/origin"]))

    def page(self) -> Path:
        """Returns the report of the last gate."""
        return next(max(pages) for top in [*reversed(self.workspaces), self.checkout, self.home]
                    if (pages := list(top.glob("*runs/gates/*/report.html"))))

    def github(self, tag: str, night: bool = False, kind: str = "-machines") -> int:
        return GitHub(self, tag, night).run(load(f"docs/ci/github{kind}.yml")[0])

    def gitlab(self, tag: str, night: bool = False, kind: str = "-machines") -> int:
        return GitLab(self, tag, night).run(load(f"docs/ci/gitlab{kind}.yml")[0])

    def systemd(self, tag: str) -> int:
        escaped = re.sub(r"[^\w:./]", lambda m: f"\\x{ord(m[0]):02x}", tag).replace("/", "-")
        return self.start_unit("ordeal-release@", escaped)

    def start_unit(self, unit: str, instance: str = "") -> int:
        plain = instance.replace("-", "/").encode().decode("unicode_escape")
        text = (SOURCE / f"docs/ci/{unit}.service").read_text()
        for name, value in dict(h=self.home, i=instance, I=plain, H="host", N=unit,
                                p=unit.strip("@")).items():
            text = text.replace(f"%{name}", str(value))

        def values(key: str) -> list[str]:
            return re.findall(f"^{key}=(.*)", text, re.M)

        env = dict(one.split("=", 1) for one in values("Environment"))
        status = self.sh("\n".join(values("ExecStart(?:Pre)?")), **env)
        self.must("\n".join(values("ExecStopPost")), **env)
        for notice in values("OnFailure") if status else []:
            template, instance = notice.removesuffix(".service").split("@")
            assert self.start_unit(template + "@", instance) == 0
        return status

    def systemd_nightly(self, _tag: str) -> int:
        return self.start_unit("ordeal-nightly")

    def kubevirt(self, tag: str) -> int:
        """The script of both jobs, on local nodes."""
        return self.sh('sh "$SCRIPT" "$SUITE" ./kv 40m 1', SCRIPT=str(SOURCE / "kubevirt/job.sh"),
                       JOB_UID=tag, ORDEAL_PROVIDER="local", ORDEAL_OUTPUT="runs")
