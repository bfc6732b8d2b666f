#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""The mutation benchmark's data fits its service, and it scores real runs."""
import itertools
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import draws
import score
from cases import BUGS, HERE, SETUPS, WORKLOADS, Case, draw

sys.path.insert(0, str(HERE.parent / "lib"))
import host  # noqa: E402

ORDEAL = Path(os.environ.get("ORDEAL_BUILDDIR", "build"), "ordeal")
numbers = itertools.count(1)


def check(name: str, got: object, expected: object) -> None:
    print("ok" if got == expected else "not ok", next(numbers), "-", name)
    if got != expected:
        print(f"# got {got!r}, expected {expected!r}")


def check_data() -> None:
    source = "".join(path.read_text() for path in HERE.glob("service/*.py"))
    check("each bug has code, a report and a workload",
          [name for name, bug in BUGS.items() if f'"{name}"' not in source
           or not bug["report"].startswith("https://") or bug["workload"] not in WORKLOADS], [])
    check("each switch is a listed bug",
          set(re.findall(r'(?:bug\(|BUG [!=]= )"(.+?)"', source)) - {*BUGS, *draws.BUGS},
          {"none"})
    coded = set(re.findall(r'oddity\("(.+?)"', source)) | {None}
    listed = {one.get("system", {}).get("env", {}).get("ODDITY") for one in SETUPS.values()}
    check("each oddity has code, and is listed",
          (listed - coded, coded - listed - set(draws.FEATURES)), (set(), set()))
    first, again, other = (draw("gate", list(BUGS), list(SETUPS), 30, seed) for seed in (1, 1, 2))
    check("the seed fixes the sample", (len(set(first)), first == again, set(first) == set(other)),
          (len(BUGS) + 30, True, False))


def check_outcomes() -> None:
    for status, reached, item, expected in (
            ("passed", True, {"untested_for": ["partitions"]}, score.CLAIMED),
            ("insufficient", True, {}, score.CLAIMED),
            ("passed", True, {"untested_for": ["power cuts"]}, score.UNTESTED),
            ("passed", True, {"property": "progress"}, score.UNMENTIONED),
            ("violation", False, {}, score.FALSE_ALARM),
            ("infra", True, {}, score.NO_VERDICT)):
        result = {"status": status, "reached": reached,
                  "properties": [{"property": "durability", "state": "held"} | item]}
        check(f"{status} with {item}: {expected}",
              score.outcome(Case("run", "wal-not-synced", "sound", "register"), result), expected)
    check("'power: true' needs power cuts",
          score.is_claimed({"power": True}, {"state": "held", "untested_for": ["power cuts"]}),
          False)


def check_runs(work: str) -> None:
    def bench(ordeal: Path, *options: str) -> str:
        return subprocess.run(
            [str(HERE / "bench.py"), str(ordeal), "--modes", "run", "--output", work, "--time",
             "6s", "--bugs", "cas-unconditional", "--setups", "sound", "no-cas", *options],
            stdout=subprocess.PIPE, text=True, check=False).stdout

    for shard, setup, expected in ("1/2", "sound", score.CAUGHT), ("2/2", "no-cas", score.UNTESTED):
        bench(ORDEAL, "--shard", shard)
        case = Case("run", "cas-unconditional", setup, "register")
        result = json.loads(Path(work, "seed-1", case.name + ".json").read_text())
        check(f"{case.name}: {expected}", score.outcome(case, result), expected)
    check("a resumed benchmark runs nothing again", "2 of 2 cases" in bench(Path("missing")), True)


host.need("local-nodes")
check_data()
check_outcomes()
with host.work_directory() as directory:
    check_runs(directory)
print(f"1..{next(numbers) - 1}")
