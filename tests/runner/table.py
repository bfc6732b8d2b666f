# SPDX-License-Identifier: Apache-2.0
"""Reads tests/table, whose first comment describes the format, and selects rows from it."""
import math
import re
from dataclasses import dataclass, field
from fractions import Fraction
from pathlib import Path

TIERS = ("check", "ci", "nightly", "search")


@dataclass
class Row:
    tier: str
    shard: str
    words: list[str]  # as the table has them
    test: str
    cores: Fraction
    timeout_s: float
    alone: bool = False
    idle: bool = False
    arguments: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    targets: list[str] = field(default_factory=list)

    @property
    def variant(self) -> list[str]:
        """What distinguishes the rows of one test in a shard."""
        return self.arguments + [word for word in self.words if word.startswith("ORDEAL_SEED=")]

    @property
    def name(self) -> str:
        return " ".join([self.test, *self.variant])

    @property
    def place(self) -> str:
        """A shard of searches shares its name, and so its packages, with a shard of tests."""
        return f"search:{self.shard}" if self.tier == "search" else self.shard

    @property
    def title(self) -> str:
        return f"{self.place}:{self.name}"

    @property
    def is_script(self) -> bool:
        return "/" in self.test


def parse_row(tier: str, shard: str, words: list[str], host_cores: Fraction) -> Row:
    if len(words) < 3:
        raise ValueError("expected TEST CORES MINUTES")
    alone, idle = words[1] == "all", words[1] == "idle"
    cores = host_cores if alone else min(Fraction(1 if idle else words[1]), host_cores)
    row = Row(tier, shard, words, words[0], cores, 60 * float(words[2]), alone, idle)
    if row.cores <= 0 or not 0 < row.timeout_s < math.inf:
        raise ValueError("cores and minutes must be positive")
    if not row.is_script:
        row.targets.append(row.test)
    for word in words[3:]:
        if word.startswith("+"):
            row.targets.append(word[1:])
        elif setting := re.fullmatch(r"([A-Z_]+)=(.*)", word):
            row.environment[setting[1]] = setting[2]
        else:
            row.arguments.append(word)
    return row


def read(path: Path, host_cores: Fraction) -> list[Row]:
    """Returns all rows. None asks for more cores than the host has."""
    rows: dict[str, Row] = {}
    heading = None
    for number, line in enumerate(path.read_text().splitlines(), 1):
        line = line.partition("#")[0].strip()
        try:
            if line.startswith("[") or (line and not heading):
                heading = re.fullmatch(r"\[(\w+) ([\w-]+)\]", line)
                if not heading or heading[1] not in TIERS:
                    raise ValueError(f"expected [TIER SHARD]; the tiers are {', '.join(TIERS)}")
            elif line and heading:
                row = parse_row(heading[1], heading[2], line.split(), host_cores)
                if rows.setdefault(row.title, row) is not row:
                    raise ValueError(f"'{row.name}' is in shard '{row.shard}' twice")
        except ValueError as error:
            raise ValueError(f"{path}:{number}: {error}") from None
    return list(rows.values())


def select(rows: list[Row], name: str, exact: bool) -> list[Row]:
    """Returns the rows of a tier, of a shard, or of a test in the first shard that has it.

    Words after a test are its first arguments, or with 'exact' all of them.
    """
    if group := ([row for row in rows if name in (row.tier, row.place)] or
                 [row for row in rows if name == row.shard]):
        return group
    path, *variant = name.split() or [""]
    within, _, test = path.rpartition(":")
    test = test.removeprefix("./")
    found = [row for row in rows
             if f"/{row.test}".endswith(f"/{test}")
             and within in ("", row.tier, row.shard, row.place)
             and variant == (row.variant if exact else row.variant[:len(variant)])]
    tests = sorted({row.test for row in found})
    if not tests:
        raise ValueError(f"tests/table has no tier, shard or test '{name}'; see --list")
    if len(tests) > 1:
        raise ValueError(f"'{name}' is ambiguous: {', '.join(tests)}")
    return [row for row in found if row.place == found[0].place]
