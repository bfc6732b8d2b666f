# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of the shipped jobs for virtual machines, as their services would.

This build stands in for the Debian packages, so commands that need root are only noted.
"""
import hashlib
import os
import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

import yaml

SOURCE, BUILD = (Path(os.environ[f"ORDEAL_{name}DIR"]).resolve() for name in ("SRC", "BUILD"))


def load(name: str) -> list[Any]:
    return list(yaml.safe_load_all((SOURCE / name).read_text()))


class Runner:
    """A user's home, with a checkout in release/. 'suite' replaces that of the jobs."""

    def __init__(self, home: Path, suite: str) -> None:
        self.home, self.checkout, self.log = home, home / "release", home / "log"
        self.checkout.mkdir(parents=True)
        self.bin = home / "ordeal/build"
        self.bin.mkdir(parents=True)
        # Ordeal builds its guest image with the real apt-get.
        self.add_program("ordeal", f'PATH={shlex.quote(os.environ["PATH"])} '
                                   f'exec {shlex.quote(str(BUILD / "ordeal"))} "$@"')
        for name in "apt-get", "useradd", "gh":
            self.add_program(name, f'echo {name} "$@" >>"$HOME/noted"')
        debs = home / "debs.tar"
        debs.write_bytes(bytes(10240))
        self.env = {name: value for name, value in os.environ.items()
                    if name not in ("ORDEAL_OUTPUT", "ORDEAL_PROVIDER", "ORDEAL_VERBOSE")}
        self.env.setdefault("XDG_CACHE_HOME", str(Path.home() / ".cache"))
        self.env |= {"HOME": str(home), "PATH": f"{self.bin}:{os.environ['PATH']}"}
        self.settings = {"SUITE": suite, "BUDGET": "40m", "ORDEAL_DEBS": debs.as_uri(),
                         "ORDEAL_SHA256": hashlib.sha256(debs.read_bytes()).hexdigest()}

    def add_program(self, name: str, script: str) -> None:
        (self.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.bin / name).chmod(0o755)

    def sh(self, script: str, **variables: str) -> int:
        with open(self.log, "a") as log:
            return subprocess.run(["sh", "-eux", "-c", script], cwd=self.checkout, stdout=log,
                                  env=self.env | variables | self.settings, stderr=log,
                                  stdin=subprocess.DEVNULL, check=False).returncode

    def must(self, script: str, **variables: str) -> None:
        assert self.sh(script, **variables) == 0, self.log.read_text()[-3000:]

    def tag(self, name: str, subject: str) -> None:
        self.must("git init -q; echo runs >.gitignore; git add .; git -c user.name=x "
                  f"-c user.email=x@example.org commit -qm {shlex.quote(subject)}; git tag {name}")

    def github(self, tag: str) -> int:
        workflow = load("docs/ci/github-machines.yml")[0]
        env = workflow["env"] | {
            "GITHUB_STEP_SUMMARY": str(self.home / "summary"), "GITHUB_REF_NAME": tag,
            "GITHUB_SERVER_URL": "server", "GITHUB_RUN_ID": "7", "GH_REPO": "repository"}
        install, gate, tidy = (step["run"] for step in workflow["jobs"]["gate"]["steps"]
                               if "run" in step)
        self.must(install, **env)
        status = self.sh(gate, **env)
        self.must(tidy, **env)
        if status != 0:
            self.must(workflow["jobs"]["notify"]["steps"][0]["run"], **env)
        return status

    def gitlab(self, _tag: str) -> int:
        job = load("docs/ci/gitlab-machines.yml")[0]["ordeal-machines"]
        status = self.sh("\n".join(job["before_script"] + job["script"]), **job["variables"])
        self.must("\n".join(job["after_script"]), **job["variables"], CI_JOB_URL="job",
                  CI_JOB_STATUS="failed" if status else "success")
        return status

    def systemd(self, tag: str, unit: str = "ordeal-release@") -> int:
        text = (SOURCE / f"docs/ci/{unit}.service").read_text()
        for name, value in dict(h=self.home, i=tag, H="host", N=unit, p=unit.strip("@")).items():
            text = text.replace(f"%{name}", str(value))

        def values(key: str) -> list[str]:
            return re.findall(f"^{key}=(.*)", text, re.M)

        env = dict(one.split("=", 1) for one in values("Environment"))
        status = self.sh("\n".join(values("ExecStart(?:Pre)?")), **env)
        self.must("\n".join(values("ExecStopPost")), **env)
        for notice in values("OnFailure") if status else []:
            template, instance = notice.removesuffix(".service").split("@")
            assert self.systemd(instance, template + "@") == 0
        return status

    def systemd_nightly(self, tag: str) -> int:
        return self.systemd(tag, "ordeal-nightly")

    def kubevirt(self, _tag: str) -> int:
        """The script of both jobs, on local nodes."""
        script = load("kubevirt/manifests/nightly.yaml")[0]["data"]["gate.sh"]
        return self.sh('mkdir -p runs; sh -c "$SCRIPT" gate.sh "$SUITE"',
                       SCRIPT=script.replace("--provider kubevirt", "--provider local"))
