# SPDX-License-Identifier: Apache-2.0
"""The state of a merged hunt. It gets copies of the bundles that it names.

Findings that one hunt would never have told apart become one here. Those whose shrinks
show the same bug do so later, in harness/suites/hunt/findings.c.
"""

import glob
import json
import shlex
import shutil
from pathlib import Path
from typing import Any

from catalogue import Catalogue, join_counts
from parts import Json, Part, PartSet, load

KEPT = ["ordeal-hunt", "version", "seed", "options", "system", "provider", "off"]
SUMS = ["trial_count", "operations", "trials", "workloads", "faults", "errors", "knobs", "sizes",
        "sometimes", "aimed_faults", "spent_ms", "budget_ms", "no_fault_tested"]
# The limits of one hunt. Each map of bundles has its folder.
FINDINGS_MAX, PROBLEMS_MAX = 100, 8
MAPS = {"variants": ("variants", 32), "suspect_bundles": ("suspects", 64)}
# The signatures of these checkers name the bug.
SPECIFIC = ["unexpected_exit", "fatal_log", "sdk_assertions"]


def source(p: Part, place: Any) -> Path | None:
    """Returns a file of the part, if it is there."""
    path = (p.dir / place).resolve() if isinstance(place, str) else None
    return path if path and p.dir in path.parents and path.exists() else None


def attracts(a: Json, b: Json) -> bool:
    """Whether 'a' would have got the trial of 'b', had one hunt run both."""
    return b["lead"] in a["signatures"] and (
        b["checker"] in SPECIFIC or "needs" not in b or set(a.get("needs", [])) <= set(b["needs"]))


def evidence(f: Json) -> tuple[Any, ...]:
    return f["bundle"] is not None, "known" not in f, "needs" in f, -len(f.get("needs", []))


class Hunt:
    def __init__(self, model: Json, out: Path) -> None:
        self.out = out
        self.state = {key: model[key] for key in KEPT if key in model}
        self.state.update(directory=str(out), trial_count=0, budget_ms=0, trials={}, faults={},
                          events={}, findings=[], problems=[], variants={}, suspect_bundles={})
        self.catalogue = Catalogue()
        self.places: dict[Path, str] = {}

    def adopt(self, new: Json) -> None:
        findings = self.state["findings"]
        for i, old in enumerate(findings):
            if attracts(old, new) or attracts(new, old):
                kept = findings[i] = max(old, new, key=evidence)
                if kept["checker"] not in SPECIFIC:
                    kept["signatures"] = list(dict.fromkeys(
                        kept["signatures"] + old["signatures"] + new["signatures"]))
                return
        if sum(("known" in f) == ("known" in new) for f in findings) < FINDINGS_MAX:
            findings.append(new)

    def salvage(self, p: Part) -> None:
        """The state of a damaged or killed part may not name the bundles of its violations."""
        for signature, run in p.violations.items():
            for path in p.dir.glob(f"*/{glob.escape(run)}") if run.strip(".") else []:
                if source(p, str(path)):
                    self.state["variants"].setdefault(signature, source(p, str(path)))

    def take(self, p: Part, state: Json) -> None:
        self.salvage(p)
        for f in state.get("findings", []):
            self.adopt({**f, "lead": str(f["lead"]), "checker": str(f["checker"]),
                        "signatures": list(map(str, f["signatures"])),
                        "bundle": source(p, f.get("bundle")),
                        "scenario": source(p, f.get("scenario"))})
        for key, (_, most) in MAPS.items():
            for name, place in state.get(key, {}).items():
                if len(self.state[key]) < most and source(p, place):
                    self.state[key].setdefault(name, source(p, place))
        if not p.counts:
            return
        for key in SUMS:
            join_counts(self.state, key, state.get(key), lambda a, b: a + b)
        for key in "gaps", "never_ran":  # only what no part has covered
            if key in state:
                self.state[key] = [x for x in self.state.get(key, state[key]) if x in state[key]]
        for new in state["problems"]:
            same = [old for old in self.state["problems"]
                    if (old["status"], old["cause"]) == (new["status"], new["cause"])]
            if same:
                same[0]["count"] += new["count"]
            elif len(self.state["problems"]) < PROBLEMS_MAX:
                self.state["problems"].append({**new, "bundle": source(p, new.get("bundle"))})
        self.catalogue.join(f"{p.index}/{p.part['count']}", load(p.dir / "catalogue.json"))

    def fetch(self, owner: Json, key: str, folder: str) -> None:
        """Replaces the path of a part's bundle with the place of its copy."""
        bundle = owner.pop(key)
        if bundle is not None and bundle not in self.places:
            try:
                shutil.copytree(bundle, self.out / folder / bundle.name, symlinks=True)
            except OSError:
                return  # the verdict needs no bundle
            self.places[bundle] = f"{folder}/{bundle.name}"
        if bundle is not None:
            owner[key] = self.places[bundle]

    def finish(self, found: PartSet) -> Json:
        if found.incomplete and any(p.counts and not p.finished for p in found.parts):
            self.state["never_ran"] = []  # only a finished part says what it has run
        options = self.state.get("options", {})
        words = ["--bug", options["bug"]] if options.get("bug") else []
        if (system := Path(str(options.get("system")))).is_absolute() and not system.exists():
            words += ["--system", "SYSTEM"]  # the user knows where it is on this host
        for number, f in enumerate(self.state["findings"], 1):
            f["number"] = number
            self.fetch(f, "bundle", f"finding-{number}")
            scenario, copy = f.pop("scenario"), f"finding-{number}/scenario.yaml"
            f.pop("again", None)
            if f.pop("pinned", False) and scenario and (scenario.parent / "pinned").is_dir():
                shutil.copytree(scenario.parent / "pinned", self.out / f"finding-{number}/pinned")
                f["pinned"] = True
            if scenario is not None:
                (self.out / copy).parent.mkdir(exist_ok=True)
                shutil.copyfile(scenario, self.out / copy)
                f.update(scenario=copy, again=shlex.join(
                    ["ordeal", "run", str(self.out / copy), *words, "--repeat", "10"]))
        for problem in self.state["problems"]:
            self.fetch(problem, "bundle", "no-verdict")
        for key, (folder, _) in MAPS.items():
            for name in list(self.state[key]):
                self.fetch(self.state[key], name, folder)
        (self.out / "catalogue.json").write_text(json.dumps(self.catalogue.dump(found.incomplete)))
        return self.state
