# SPDX-License-Identifier: Apache-2.0
"""Joins the parts' ledgers, one part at a time.

The violations of every part count, even of one that is refused. Most trials of a search
pass. One record, with their number as "alike", stands for those of a part.
"""

import hashlib
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, TextIO

from parts import MALFORMED, Json, Part, PartSet, load

VERSION = 1
# First records are most of the file, and matter only for trials that have not ended.
FIRST_RECORD = re.compile(rb'{"ordeal-ledger":1,"id":"(\w+)","purpose":"\w+","state":"started"')
STATES = ["started", "interrupted", "finished"]


def violates(t: Json) -> bool:
    return bool(t.get("findings")) and any(not f.get("excused") for f in t["findings"])


def read(path: Path) -> tuple[list[Json], str | None]:
    """Returns each trial's most advanced record, and the file's SHA-256."""
    best: dict[str, tuple[Any, Json]] = {}
    firsts: dict[str, bytes] = {}
    digest = hashlib.sha256()

    def add(line: bytes) -> None:
        try:
            t = json.loads(line.decode())
            rank = violates(t), STATES.index(t["state"])
            if t["ordeal-ledger"] == VERSION and (t["id"] not in best or rank > best[t["id"]][0]):
                best[t["id"]] = rank, t
        except MALFORMED:
            pass  # torn by a kill; any other damage changes the digest

    try:
        with open(path, "rb") as file:
            for line in file:
                digest.update(line)
                if first := FIRST_RECORD.match(line):
                    firsts[first[1].decode()] = line
                else:
                    add(line)
        sha256 = digest.hexdigest()
    except OSError:
        sha256 = None
    for name, line in firsts.items():
        if name not in best:
            add(line)
    return [t for _, t in best.values()], sha256


def findings_only(t: Json, findings: list[Json]) -> Json:
    return {**t, "ordeal-ledger": VERSION, "state": "interrupted", "build": {}, "reasons": [],
            "status": "violation" if findings else "insufficient", "findings": findings,
            "faults": t.get("faults", [])}


def settle(p: Part, t: Json) -> Json:
    """A trial that its killed part has not recorded may have a bundle with a verdict."""
    try:
        with open(p.dir / f"{t['stem']}.out", "rb") as file:
            file.seek(t.get("offset", 0))
            bundle = p.locate(json.loads(file.readline())["bundle"])
        manifest = load(Path(bundle, "manifest.json"))
        findings = [{key: f[key] for key in ("signature", "former", "checker", "text")
                     if isinstance(f.get(key), str)} for f in manifest["findings"]]
        faults = [{"kind": f["fault"]} for f in manifest.get("faults") or []]
        return findings_only({**t, "bundle": bundle, "faults": faults}, findings)
    except (OSError, *MALFORMED):
        return findings_only(t, [])


def lost(state: Json, trials: list[Json]) -> Iterator[Json]:
    """The state may have findings that a damaged ledger lacks."""
    shown = {f.get("signature") for t in trials if violates(t) for f in t["findings"]}
    for f in state.get("findings", []):
        signature = f.get("signature") or f["signatures"][0]
        if "known" not in f and f.get("state") not in ("known", "not seen") \
                and signature not in shown:
            yield findings_only({"id": signature, "purpose": "search"},
                                [{"signature": signature, "checker": f.get("checker", "")}])


class Ledger:
    def __init__(self, file: TextIO) -> None:
        self.file = file
        self.routine: set[str] = set()
        # Of each part that counts: {(subject, piece of the build): (its newest time, value)}.
        self.builds: list[tuple[Part, dict[tuple[str, str], tuple[int, str]]]] = []

    def write(self, p: Part, t: Json) -> None:
        bundle = t.pop("bundle", None)
        if isinstance(bundle, str) and "/" in bundle and "alike" not in t:
            t["bundle"] = p.locate(bundle)
            if not p.covers and violates(t):
                for f in t["findings"]:
                    p.violations.setdefault(str(f.get("signature")), Path(bundle).name)
        t.pop("definition", None)
        if not p.is_gate:
            for key in "stem", "scenario", "seed":
                t.pop(key, None)
        self.file.write(json.dumps(t, separators=(",", ":")) + "\n")

    def take(self, found: PartSet, p: Part, state: Json) -> None:
        trials, digest = read(p.dir / "ledger.jsonl")
        sealed = digest is not None and digest == p.part.get("ledger")
        trials = [settle(p, t) if t["state"] == "started" else t for t in trials]
        found.admit(p, state, digest is None or p.finished and not sealed)
        try:
            trials.extend([] if sealed else lost(state, trials))
            if p.counts:
                self.take_all(p, trials)
                return
        except MALFORMED:
            found.refuse(p, "damaged", "is damaged")
        # A canary's violation is not the system's.
        expecting = (p.part or found.model.part).get("expecting", {})
        for t in trials:
            if violates(t) and str(t.get("row")) not in expecting:
                self.write(p, findings_only({**t, "purpose": "search"}, t["findings"]))

    def take_all(self, p: Part, trials: list[Json]) -> None:
        subjects: dict[str, str] = {}
        newest: dict[tuple[str, str], tuple[int, str]] = {}
        passed: dict[tuple[Any, ...], list[Json]] = {}
        for t in trials:
            build, suspects = t["build"], t.get("suspects", [])
            if "subject" in build:
                # A hunt's subjects depend on the system's path on its host.
                if not p.is_gate:
                    build["subject"] = subjects.setdefault(build["subject"], t.get("workload", ""))
                build.pop("hashes", None)
                for piece, value in build.items():
                    key, now = (build["subject"], piece), (t.get("started_ns", 0), value)
                    newest[key] = max(newest.get(key, now), now)
            if (t["purpose"], t["state"], t["status"]) == ("search", "finished", "passed") \
                    and not t["findings"] and not t["reasons"] \
                    and all(s.get("routine") for s in suspects):
                passed.setdefault(tuple(build.items()), []).append(t)
            else:
                self.drop_seen_routine(t)
                self.write(p, t)
        for alike in passed.values():
            self.write(p, self.fold(alike))
        self.builds.append((p, newest))

    def drop_seen_routine(self, t: Json) -> None:
        """An error is routine if any one trial says so."""
        suspects = t.pop("suspects", [])
        t["suspects"] = [s for s in suspects
                         if not s.get("routine") or s["signature"] not in self.routine]
        self.routine.update(s["signature"] for s in suspects if s.get("routine"))

    def fold(self, alike: list[Json]) -> Json:
        faults = {(f["kind"], f.get("role"), f.get("primary"), "confirmed" in f): f
                  for t in alike for f in t["faults"]}
        routine = {s["signature"]: s for t in alike for s in t.get("suspects", [])}
        newest = max(alike, key=lambda t: int(t.get("started_ns", 0)))
        t = {**newest, "alike": len(alike),
             "ended_ns": max(t.get("ended_ns", 0) for t in alike),
             "faults": list(faults.values()), "suspects": []}
        if not self.routine.issuperset(routine):
            self.routine.update(routine)
            self.file.write(json.dumps(findings_only(
                {"id": t["id"] + "-routine", "purpose": "search",
                 "suspects": list(routine.values())}, []), separators=(",", ":")) + "\n")
        return t

    def name_other_builds(self, found: PartSet) -> None:
        """The verdict counts only trials of the newest build (harness/suites/ledger/builds.h)."""
        newest: dict[tuple[str, str], tuple[int, str]] = {}
        for _, own in self.builds:
            for key, now in own.items():
                newest[key] = max(newest.get(key, now), now)
        for p, own in self.builds:
            if any(value != newest[key][1] for key, (_, value) in own.items()):
                p.covers = False
                found.name(p, "other-build", "tested another build of the system")
