# SPDX-License-Identifier: Apache-2.0
"""Finds parts by their files, and decides which of them count towards a pass.

The plan that most parts have is the merge's. The set is complete if each index has a
finished part with a verdict on the newest build, and no part is damaged or foreign.
"""

import json
import os
from collections import Counter
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import caller

Json = dict[str, Any]
FORMAT = 1
COUNT_MAX = 10000
# What JSON of an unexpected shape raises.
MALFORMED = (AttributeError, LookupError, RecursionError, TypeError, ValueError)


def load(path: Path) -> Json:
    """Returns {} for a file that is missing or damaged."""
    try:
        value = json.loads(path.read_bytes())
    except (OSError, *MALFORMED):
        return {}
    return value if isinstance(value, dict) else {}


def printable(path: object) -> str:
    return str(path).encode(errors="replace").decode()


@dataclass
class Part:
    dir: Path
    is_gate: bool
    part: Json = field(default_factory=dict)  # of its state; {} if that is damaged
    finished: bool = False
    strict: bool = False
    spent: int = 0
    counts: bool = False  # else only its violations do
    covers: bool = False  # its index needs no other part
    violations: dict[str, str] = field(default_factory=dict)  # a bundle's name by signature

    @property
    def file(self) -> str:
        return "gate.json" if self.is_gate else "hunt.json"

    @property
    def index(self) -> int:
        return int(self.part.get("index", 0))

    def load(self) -> Json:
        return load(self.dir / self.file)

    def fresh(self) -> "Part":
        return replace(self, counts=False, covers=False, violations={})

    def locate(self, bundle: str) -> str:
        """Returns where a bundle is now: the part may have been moved."""
        tail = "/".join(bundle.split("/")[-2:])
        for place in "", "calibration/", "../../":
            if os.path.isdir(path := f"{self.dir}/{place}{tail}"):
                return printable(os.path.normpath(path))
        return bundle


class PartSet:
    def __init__(self, parts: list[Part], notes: list[Json]) -> None:
        self.parts = sorted(parts, key=lambda p: (p.index, not p.finished, -p.spent))
        self.notes = notes
        self.incomplete = any(note["problem"] == "damaged" for note in notes)
        readable = [p for p in self.parts if p.part]
        if not readable:
            raise caller.Refusal(f"{parts[0].dir}: the part is damaged, or of a later release")
        plans = {(p.part["plan"], p.index) for p in readable if not p.part.get("of_gate")}
        votes = Counter(plan for plan, _ in plans)
        self.model = max(readable, key=lambda p: (votes[p.part["plan"]], p.finished))
        self.count = self.model.part["count"]
        self.ids: set[str] = set()
        self.indexes: set[int] = set()

    def name(self, p: Part, problem: str, text: str) -> None:
        who = f"part {p.index}/{p.part['count']}" if p.part else "a part"
        note = {"problem": problem, "text": f"{who} {text}", "directory": printable(p.dir)}
        if problem == "doubled" or note not in self.notes:
            self.notes.append(note)

    def refuse(self, p: Part, problem: str, text: str) -> None:
        self.name(p, problem, text)
        self.incomplete = True

    def admit(self, p: Part, state: Json, damaged: bool) -> None:
        """Call it in the order of the parts: of two copies, the more advanced one counts."""
        if self.model.is_gate and p.part.get("of_gate"):
            return  # its gate has these trials too, unless that was killed
        if not p.part:
            self.refuse(p, "damaged", "is damaged, or of a later release")
        elif p.is_gate != self.model.is_gate:
            self.refuse(p, "foreign", "is of a gate; merge gates and hunts apart" if p.is_gate
                        else "is of a hunt; merge gates and hunts apart")
        elif p.part["count"] != self.count:
            self.refuse(p, "foreign", f"is not one of {self.count} parts")
        elif p.part["plan"] != self.model.part["plan"]:
            self.refuse(p, "foreign", "has another system, suite, option or release of Ordeal")
        else:
            if damaged:
                self.refuse(p, "damaged", "is damaged")
            elif p.index in self.indexes:
                self.name(p, "doubled", "is doubled")
            self.indexes.add(p.index)
            if not damaged and p.part["id"] not in self.ids:
                self.count_in(p, state)

    def count_in(self, p: Part, state: Json) -> None:
        search = p.part.get("search") or state.get("hunt", {}).get("status", "passed")
        if search == "passed" and state.get("no_fault_tested") and not p.is_gate:
            search = "it tested no fault"
        self.ids.add(p.part["id"])
        p.counts = True
        p.covers = p.finished and search in ("passed", "violation")
        if not p.finished:
            self.name(p, "unfinished", "is unfinished")
        elif not p.covers:
            self.name(p, "no-verdict", f"has no verdict ({search})")

    def name_missing(self) -> None:
        self.incomplete |= len({p.index for p in self.parts if p.covers}) < self.count
        ends = [0, *sorted(self.indexes), self.count + 1]
        for first, last in ((a + 1, b - 1) for a, b in zip(ends, ends[1:]) if b > a + 1):
            self.notes.append({"problem": "missing", "text": (
                f"part {first}/{self.count} is missing" if first == last
                else f"parts {first} to {last} of {self.count} are missing")})


def describe(path: Path, state: Json) -> Part:
    p = Part(path, (path / "gate.json").exists())
    try:
        part = state["part"]
        p.finished = state["state"] == "finished" and "pending" not in state
        p.strict = state.get("strict") is True
        p.spent = int(state.get("spent_ns" if p.is_gate else "spent_ms", 0))
        shapes = [(part["index"], int), (part["count"], int), (part["plan"], str),
                  (part["id"], str), (part.get("known") or [], list),
                  (state["suite" if p.is_gate else "system"], str), (state.get("hunt", {}), dict)]
        if part["format"] == FORMAT and 1 <= part["index"] <= part["count"] <= COUNT_MAX and all(
                isinstance(value, shape) for value, shape in shapes):
            p.part = part
    except MALFORMED:
        pass
    return p


def has_lost_its_state(path: Path) -> bool:
    """Shrinks and repeats have ledgers too."""
    try:
        with open(path / "ledger.jsonl", "rb") as file:
            return any(b'"purpose":"search"' in x or b'"purpose":"row"' in x for x in file)
    except OSError:
        return False


def search(roots: list[str], output: str) -> PartSet:
    parts: list[Part] = []
    notes: list[Json] = []

    def note(problem: str, text: str, path: object) -> None:
        notes.append({"problem": problem, "text": text, "directory": printable(path)})

    def unreadable(error: OSError) -> None:
        note("damaged", "an argument is not a directory; unpack archives first"
             if isinstance(error, NotADirectoryError)
             else f"a directory cannot be read ({error.strerror})", error.filename)

    for root in roots:
        visited: set[Path] = set()
        before, has_merge = len(parts) + len(notes), False
        for name, folders, files in os.walk(root, onerror=unreadable, followlinks=True):
            path = Path(name).resolve()
            own = sorted({"gate.json", "hunt.json"}.intersection(files))
            folders.sort()
            if path in visited:
                folders.clear()
            elif own or "ledger.jsonl" in files and has_lost_its_state(path):
                folders.clear()
                state = load(path / own[0]) if own else {}
                if "part" in state or "state" not in state:
                    parts.append(describe(path, state))
                elif "parts" not in state:
                    note("ignored", "a run without --part is ignored", path)
                has_merge |= "parts" in state
            visited.add(path)
        if len(parts) + len(notes) == before and Path(root).resolve() != Path(output).resolve():
            if has_merge:
                raise caller.Refusal(f"'{root}' holds a merged result, which cannot be merged "
                                     "again; give the directories of its parts")
            note("ignored", "a directory holds no part", root)
    if not parts:
        raise caller.Refusal("no result of 'hunt --part' or 'gate --part' below "
                             + ", ".join(f"'{root}'" for root in roots[:3]))
    return PartSet(parts, notes)
