# SPDX-License-Identifier: Apache-2.0
"""'ordeal pin': finding a violation again in a deterministic run.

Each try is 'ordeal run --provider deterministic' with another seed. Tries that pass are removed.
"""
import contextlib
import dataclasses
import glob
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from typing import IO, Optional

import bundles
from common import (EXIT_INSUFFICIENT, EXIT_USAGE, Failure, Json, Progress, Refusal, plain, some,
                    spawn)

PINNED = "pinned"  # in the directory of a hunt's finding
BROKEN_MAX = 3  # tries without a verdict and none with one
LANE_MEMORY_BYTES = 2 << 30
# The options of 'hunt --pin', which reports the results itself.
OF_HUNTS = {"budget_ns": 900 * 10**9, "seed": None, "signature": None, "silent": True}


@dataclasses.dataclass
class Finding:
    scenario: str
    options: list[str]
    signatures: list[str]
    seed: int
    home: Optional[str] = None  # where its pinned bundle goes; None: among the other runs


def _shrink_of(bundle: str, output: str) -> Optional[str]:
    """Returns the newest shrink of this bundle that has a result."""
    for shrunk in sorted(glob.glob(f"{glob.escape(output)}/shrinks/*/shrunk.yaml"),
                         key=os.path.getmtime, reverse=True):
        with contextlib.suppress(Refusal):
            state = bundles.read_json(os.path.dirname(shrunk), "shrink.json")
            if os.path.realpath(state.get("bundle", "")) == os.path.realpath(bundle):
                return os.path.dirname(shrunk)
    return None


def _of_bundle(bundle: str) -> Finding:
    manifest = bundles.read_json(bundle, bundles.MANIFEST)
    if manifest.get("status") != "violation":
        raise Refusal(f"'{bundle}' has no violation: its status is {manifest.get('status')}")
    if not manifest.get("findings"):
        raise Refusal(f"'{bundle}' names no findings; repeat its run with repro.sh first")
    given = dict(zip(manifest["options"][::2], manifest["options"][1::2]))
    given["--plan"] = os.path.join(bundle, "plan.json")
    given.pop("--provider", None)
    options = [word for option in given.items() for word in option]
    signatures = [finding["signature"] for finding in manifest["findings"]]
    return Finding(f"{bundle}/scenario.yaml", options, signatures, int(manifest["seed"]))


def _of_shrink(shrink: str) -> Finding:
    state = bundles.read_json(shrink, "shrink.json")
    kept = [bundle for bundle in (state.get("bundle"), state.get("failed_bundle"))
            if bundle and os.path.exists(os.path.join(bundle, bundles.MANIFEST))]
    if not kept:
        raise Refusal(f"the bundles of the shrink '{shrink}' are gone")
    finding, bug = _of_bundle(kept[0]), state["options"].get("bug")
    finding.scenario = os.path.join(shrink, "shrunk.yaml")
    finding.options = ["--bug", bug] if bug else []
    if state.get("signature"):
        finding.signatures = [state["signature"]]
    return finding


def _of_hunt(hunt: str, entry: Json) -> Finding:
    home = os.path.join(hunt, f"finding-{entry['number']}")
    finding = _of_bundle(os.path.join(hunt, entry["bundle"]))
    bug = dict(zip(finding.options[::2], finding.options[1::2])).get("--bug")
    return Finding(os.path.join(home, "scenario.yaml"), ["--bug", bug] if bug else [],
                   entry["signatures"], finding.seed, os.path.join(home, PINNED))


def findings_at(path: str, output: str) -> list[Finding]:
    """'path' is a bundle, a shrink, a hunt, or one of its findings."""
    if not os.path.exists(path):
        raise Refusal(f"there is no '{path}'")
    real = os.path.realpath(path if os.path.isdir(path) else os.path.dirname(path))
    if os.path.exists(os.path.join(real, "shrunk.yaml")):
        return [_of_shrink(real)]
    if (shrink := _shrink_of(real, output)) is not None:
        return [_of_shrink(shrink)]
    for hunt in (real, os.path.dirname(real), os.path.dirname(os.path.dirname(real))):
        if os.path.exists(os.path.join(hunt, "hunt.json")):
            entries = [entry for entry in bundles.read_json(hunt, "hunt.json")["findings"]
                       if entry.get("bundle") and (
                           "known" not in entry if real == hunt
                           else (real + "/").startswith(f"{hunt}/finding-{entry['number']}/"))]
            if entries or real == hunt:
                return [_of_hunt(hunt, entry) for entry in entries]
    return [_of_bundle(real)]


class Search:
    """The tries for one finding."""

    def __init__(self, request: Json, finding: Finding, scratch: str, progress: Progress) -> None:
        self.request, self.finding = request, finding
        self.scratch, self.progress = scratch, progress
        self.next_seed = finding.seed if request["seed"] is None else int(request["seed"])
        self.running: dict[int, tuple[subprocess.Popen, IO[bytes]]] = {}
        self.statuses: list[str] = []
        self.others: dict[str, str] = {}  # the bundle of each other violation, by signature
        self.pinned: Optional[str] = None
        self.signature: Optional[str] = None

    def _start(self) -> None:
        seed, said = self.next_seed, tempfile.TemporaryFile()
        self.next_seed = seed + 1
        argv = [self.request["places"]["program"], "run", self.finding.scenario,
                *self.finding.options, "--provider", "deterministic", "--seed", str(seed),
                "--quiet", "--output", os.path.join(self.scratch, str(seed))]
        self.running[seed] = spawn(argv, stdin=subprocess.DEVNULL, stdout=said, stderr=said,
                                   own_group=True), said

    def _keep(self, bundle: str, home: Optional[str]) -> str:
        scenario, run = bundle.split("/")[-2:]
        home = home or os.path.join(self.request["output"], scenario, run)
        os.makedirs(os.path.dirname(home), exist_ok=True)
        shutil.rmtree(home, ignore_errors=True)
        return shutil.move(bundle, home)

    def _settle(self, seed: int) -> None:
        child, said = self.running.pop(seed)
        bundle = os.path.realpath(os.path.join(self.scratch, str(seed), "latest"))
        if not os.path.exists(os.path.join(bundle, bundles.MANIFEST)):
            text = os.pread(said.fileno(), 4096, 0).decode(errors="replace").strip()
            raise (Refusal if child.returncode == EXIT_USAGE else Failure)(
                f"seed {seed} cannot run: {text or f'exit status {child.returncode}'}")
        manifest = bundles.read_json(bundle, bundles.MANIFEST)
        seen = [finding["signature"] for finding in manifest["findings"]]
        wanted = [signature for signature in self.finding.signatures if signature in seen]
        reasons = [reason["text"] for reason in manifest["reasons"]]
        self.statuses.append(manifest["status"])
        self.progress.say(f"pin: seed {seed}: {manifest['status']}"
                          + "".join(f": {text}" for text in (seen or reasons)[:1]))
        if wanted and self.pinned is None:
            self.pinned, self.signature = self._keep(bundle, self.finding.home), wanted[0]
        elif new := [signature for signature in seen if signature not in [*self.others, *wanted]]:
            self.others |= dict.fromkeys(new, self._keep(bundle, None))
        elif self.statuses == ["infra"] * BROKEN_MAX:
            raise Failure(f"the scenario does not run in the guest: {reasons[0]}; the bundle is "
                          f"{self._keep(bundle, None)}, and docs/REPLAY.md explains 'uses'")
        shutil.rmtree(os.path.join(self.scratch, str(seed)))

    def run(self, lanes: int, budget_s: float) -> None:
        started = time.monotonic()
        try:
            while self.pinned is None and (spent_s := time.monotonic() - started) < budget_s:
                while len(self.running) < lanes:
                    self._start()
                self.progress.live(f"pin: {len(self.statuses)} tries done, {lanes} running, "
                                   f"{budget_s - spent_s:.0f} s left")
                time.sleep(0.2)
                for seed, (child, _) in list(self.running.items()):
                    if child.poll() is not None:
                        self._settle(seed)
        finally:
            for child, _ in self.running.values():
                os.killpg(child.pid, signal.SIGKILL)
                child.wait()
            self.progress.clear()


def _link_latest(output: str, bundle: str) -> None:
    link = os.path.join(output, f".latest.{os.getpid()}")
    os.symlink(os.path.relpath(os.path.realpath(bundle), os.path.realpath(output)), link)
    os.replace(link, os.path.join(output, "latest"))


def _report(search: Search, as_json: bool) -> None:
    tries = len(search.statuses)
    if as_json:
        print(json.dumps({"scenario": search.finding.scenario, "pinned": search.pinned,
                          "signature": search.signature, "tries": tries, "others": search.others}))
        return
    if search.pinned is not None:
        bundle = os.path.relpath(search.pinned)
        lines = [f"pinned  {search.signature}, in try {tries}", f"bundle  {bundle}",
                 f"next    ordeal replay {shlex.quote(bundle)}"]
    else:
        unfinished = min(search.running, default=search.next_seed)
        lines = [f"not pinned: {some(search.finding.signatures)} did not come back in {tries} "
                 f"finished {'try' if tries == 1 else 'tries'}",
                 f"next    a longer --time, with --seed {unfinished} for seeds not tried yet; or a "
                 "shorter scenario ('ordeal shrink')"]
    lines += [f"also    {signature}: {os.path.relpath(path)}"
              for signature, path in search.others.items()]
    print(plain("\n".join(lines)), flush=True)


def _prepare_output(output: str) -> str:
    """Removes the scratch directories of killed pins. Returns the prefix for this process's."""
    os.makedirs(output, exist_ok=True)
    prefix = f".pin-{os.uname().nodename}-"
    for name in os.listdir(output):
        pid = name.removeprefix(prefix).partition("-")[0]
        if name.startswith(prefix) and not os.path.exists(f"/proc/{pid}"):
            shutil.rmtree(os.path.join(output, name), ignore_errors=True)
    return f"{prefix}{os.getpid()}-"


def _lanes() -> int:
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    return max(1, min(len(os.sched_getaffinity(0)), memory // LANE_MEMORY_BYTES))


def pin(request: Json, progress: Progress) -> int:
    """The findings of a hunt share the time."""
    findings = findings_at(request["bundle"], request["output"])
    if not findings:
        raise Refusal(f"the hunt '{request['bundle']}' has no finding to pin")
    deadline, status = time.monotonic() + request["budget_ns"] / 1e9, 0
    prefix = _prepare_output(request["output"])
    for number, finding in enumerate(findings):
        if finding.home and os.path.exists(os.path.join(finding.home, bundles.MANIFEST)):
            progress.say(f"pin: {os.path.relpath(finding.home)} is pinned already")
            continue
        if request["signature"] is not None:
            if request["signature"] not in finding.signatures:
                progress.warn("pin: the finding has no such signature, only "
                              f"{some(finding.signatures)}; continuing")
            finding.signatures = [request["signature"]]
        progress.say(f"pin: trying seeds on {os.path.relpath(finding.scenario)} "
                     f"for {some(finding.signatures)}")
        with tempfile.TemporaryDirectory(prefix=prefix, dir=request["output"]) as scratch:
            search = Search(request, finding, scratch, progress)
            search.run(request["lanes"] or _lanes(),
                       (deadline - time.monotonic()) / (len(findings) - number))
        if search.pinned is None:
            status = EXIT_INSUFFICIENT
        else:
            _link_latest(request["output"], search.pinned)
        if not request.get("silent"):
            _report(search, request["json"])
    return status
