# SPDX-License-Identifier: Apache-2.0
"""Counts the points of a test's output (TAP), and decides which skips are allowed."""
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

SKIP = re.compile(r"# *SKIP\S* *(.*)", re.IGNORECASE)
# A shell goes on after a mistyped command. These are the words of dash and of bash.
NOT_FOUND = re.compile(r"^\S+: (?:line )?\d+: \S+: (?:command )?not found$", re.MULTILINE)
PROBE_LACKS = 77


@dataclass
class Points:
    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: list[str] = field(default_factory=list)  # the reasons


def parse(output: str, errors: str, status: int) -> Points:
    """A test also fails by its exit status, or if it does not report the points it planned."""
    points = Points(failed=NOT_FOUND.findall(errors))
    plans = []
    count = 0
    for line in output.split("\n"):
        skip = SKIP.search(line)
        if point := re.match(r"(not )?ok( |$)", line):
            count += 1
            if point[1]:
                points.failed.append(line)
            elif skip:
                points.skipped.append(skip[1])
            else:
                points.passed += 1
        elif plan := re.match(r"1\.\.(\d+) *(#|$)", line):
            plans.append(int(plan[1]))
            if plans == [0] and skip:
                points.skipped.append(skip[1])
        elif line.startswith("Bail out!"):
            points.failed.append(line)
    if points.failed:
        return points
    if status != 0:
        points.failed.append(f"exit status {status}" if status > 0 else f"signal {-status}")
    elif plans != [count]:
        points.failed.append(f"reported {count} points, planned {plans or 'none'}")
    elif count == 0 and not points.skipped:
        points.failed.append("reported no points")
    return points


def refuse_skips(points: Points, test: str, environment: dict[str, str]) -> None:
    """Fails each skip, unless tests/allowed-skips lists it and the host does lack its need."""
    tests = Path(environment["ORDEAL_SRCDIR"], "tests")
    lines = map(str.split, (tests / "allowed-skips").read_text().splitlines())
    allowed = {words[0] for words in lines if Path(test).name in words[1:]}
    for reason in list(points.skipped):
        need = reason.partition(": ")[0]
        if need not in allowed or PROBE_LACKS != subprocess.call(
                [tests / "lib/probe", need], env=environment, stdout=subprocess.DEVNULL):
            points.skipped.remove(reason)
            points.failed.append(f"skip not allowed by tests/allowed-skips: {reason}")
