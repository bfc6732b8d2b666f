# SPDX-License-Identifier: Apache-2.0
"""One row's run: its environment, directory, log and result."""
import json
import math
import os
import re
import shlex
import shutil
import subprocess
import time
from dataclasses import asdict, dataclass
from pathlib import Path

import points
from supervisor import CpuMeter, Supervisor
from table import Row

# A nested case is a small cluster that mostly waits.
CASES_PER_CORE = 3
# Processes get this long to end by themselves, and again after SIGTERM.
GRACE_S = 20
EXCERPT_LINES = 60
# Names the directory of harness/run/default-seed.h. It lies beside the test's, which tests list.
SEEDS_SUFFIX = ".seeds"


@dataclass
class Result:
    points: points.Points
    wall_s: float = 0
    cpu_s: float = 0
    details: str = ""


@dataclass
class Record:
    """The last run of a row, for --resume, and the times of its last pass, for --costs."""
    commit: str
    sources: str
    seed: str
    passed: bool = False
    needs_any_skip: bool = False
    wall_s: float = 0
    cpu_s: float = 0


def excerpt(log: Path) -> list[str]:
    """Returns the lines around the first failed point, or else the last lines."""
    lines = log.read_text(errors="replace").splitlines()
    first = next((i - 10 for i, line in enumerate(lines) if line.startswith("not ok")),
                 len(lines) - EXCERPT_LINES)
    return ["| " + line[:300] for line in lines[max(first, 0):][:EXCERPT_LINES]]


@dataclass
class Job:
    row: Row
    source: Path
    build: Path
    commit: str
    sources: str  # their digest; "" if the programs may be built from others
    seed: str
    searches: bool  # its seed is a fresh one
    any_skip: bool
    background: bool
    passes: int = 0  # of this row so far, and their time
    spent_s: float = 0

    @property
    def passed_log(self) -> Path:
        """Only the log of a pass gets this name, so no run overwrites that of a failure."""
        name = re.sub(r"[/ ]", "-", self.row.name.removeprefix("tests/"))
        return self.build / "test-logs" / self.row.place.replace(":", "-") / f"{name}.log"

    @property
    def record_path(self) -> Path:
        return self.passed_log.with_suffix(".json")

    def read_record(self) -> Record | None:
        try:
            return Record(**json.loads(self.record_path.read_text()))
        except (OSError, ValueError, TypeError):
            return None

    def write_record(self, passed: Result | None = None) -> None:
        skipped = bool(passed and passed.points.skipped)
        record = Record(self.commit, self.sources, self.seed, bool(passed),
                        skipped and self.any_skip)
        if times := passed if passed and passed.points.passed else self.read_record():
            record.wall_s, record.cpu_s = times.wall_s, times.cpu_s
        self.record_path.parent.mkdir(parents=True, exist_ok=True)
        self.record_path.write_text(json.dumps(asdict(record)))

    def environment(self, directory: str) -> dict[str, str]:
        dropped = ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "XDG_RUNTIME_DIR")
        return {
            **{name: value for name, value in os.environ.items() if name not in dropped},
            # The rows of the quick tiers keep to the cores that they have booked.
            **({"ORDEAL_NIGHTLY": "1"} if self.row.tier in ("nightly", "search")
               else {"ORDEAL_CPU_PERCENT": "0"}),
            "ORDEAL_SRCDIR": str(self.source),
            "ORDEAL_BUILDDIR": str(self.build),
            "ORDEAL_VERBOSE": "1",
            "ORDEAL_SEED": self.seed,
            "ORDEAL_TEST_SEEDS": directory + SEEDS_SUFFIX,
            "ORDEAL_CASES": str(math.ceil(CASES_PER_CORE * self.row.cores)),
            "ORDEAL_TEST_DIR": directory,
            "TMPDIR": directory,
            **self.row.environment,
        }

    def record_for_claims(self, result: str) -> None:
        """Writes the file that 'ordeal gate --tests' reads, in automake's format."""
        path = self.build / (self.row.test.removesuffix(".sh") + ".trs")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f":global-test-result: {result}\n")

    def execute(self, directory: str, log: Path, cpu: CpuMeter) -> points.Points:
        row, environment = self.row, self.environment(directory)
        program = (self.source if row.is_script else self.build) / row.test
        with log.open("ab", buffering=0) as file:
            file.write(f"# {row.name}, ORDEAL_SEED={self.seed}, in {directory}\n".encode())
            try:
                supervisor = Supervisor([str(program), *row.arguments], environment, file,
                                        self.background, cpu)
            except OSError as error:
                return points.Points(failed=[f"cannot start: {error}"])
            if problem := supervisor.finish(row.timeout_s, min(GRACE_S, row.timeout_s)):
                file.write(f"# {problem}\n".encode())
                return points.Points(failed=[problem])
        found = points.parse(supervisor.stdout.decode(errors="replace"),
                             supervisor.stderr.decode(errors="replace"), supervisor.test.returncode)
        if not self.any_skip:
            points.refuse_skips(found, row.test, environment)
        return found

    def advise(self) -> list[str]:
        """Says how to repeat a failure, and how to keep a fresh seed as a test."""
        row = self.row
        lines = [f"again: ORDEAL_SEED={self.seed} tests/run --exact {shlex.quote(row.title)}"]
        if self.searches:
            tier = "nightly" if row.tier == "search" else row.tier
            lines += [f"to make it a test, add this row to [{tier} {row.shard}] in tests/table:",
                      "  " + " ".join([*row.words, f"ORDEAL_SEED={self.seed}"])]
        return lines

    def run(self) -> Result:
        """Needs a process of its own."""
        os.chdir(self.build)
        # A long $TMPDIR has links in /tmp, by which 'recover' would find other tests' clusters.
        directory = subprocess.check_output(["mktemp", "-d", "/tmp/ord.XXXXX"], text=True).strip()
        os.chmod(directory, 0o755)  # some tests change their user
        log = self.passed_log.with_suffix(Path(directory).suffix + ".log")
        self.record_for_claims("FAIL")
        self.write_record()
        os.mkdir(directory + SEEDS_SUFFIX)
        begun, cpu = time.monotonic(), CpuMeter()
        found = self.execute(directory, log, cpu)
        shutil.rmtree(directory + SEEDS_SUFFIX, ignore_errors=True)
        result = Result(found, time.monotonic() - begun, cpu.total_s)
        if found.failed:
            result.details = "\n".join([
                *excerpt(log), f"log: {log}", f"directory: {directory}", *self.advise()])
        else:
            self.record_for_claims("PASS" if found.passed else "SKIP")
            log.replace(self.passed_log)
            self.write_record(result)
            subprocess.call(["find", directory, "-xdev", "-type", "d", "!", "-perm", "-700",
                             "-exec", "chmod", "u+rwx", "{}", ";"])
            subprocess.call(["rm", "-rf", "--one-file-system", directory])
        return result
