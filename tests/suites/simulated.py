# SPDX-License-Identifier: Apache-2.0
"""A scratch directory in which commands of ordeal-sim run, and the truth about their trials."""
import contextlib
import json
import os
import re
import shlex
import shutil
import struct
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Any, Callable, NamedTuple

Json = Any
HERE = Path(__file__).resolve().parent
PROGRAM = Path(os.environ.get("ORDEAL_BUILDDIR", HERE / "../../build"), "ordeal-sim").resolve()
PASSED, VIOLATION, UNKNOWN, INFRA, INSUFFICIENT, USAGE, KILLED = 0, 1, 2, 3, 4, 64, -9
ROWS = "gate ./rows.yaml --system ./kv"


class Result(NamedTuple):
    status: int
    out: str
    err: str
    seconds: float  # virtual
    writes: int  # the moments at which a mishap could have come

    @property
    def json(self) -> Json:
        return json.loads(self.out)


def bug(signature: str, *needs: str, probability: float = 1) -> Json:
    return {"signature": signature, "needs": needs, "probability": probability}


def scenario(name: str, *faults: str, window_s: int = 0) -> Json:
    """Its faults hit the primary, two seconds apart."""
    entries = [{"fault": fault, "target": "primary", "at": f"{1 + 2 * i}s", "duration": "1s",
                **({"delay": "100ms"} if fault == "net-delay" else {})}
               for i, fault in enumerate(faults)]
    return {"id": name, "system": "./kv", "provider": "local",
            "window": f"{window_s or 4 + 2 * len(faults)}s", "workload": {"name": "register"},
            **({"nemesis": {"start_after": "0s", "faults": entries}} if faults else {})}


class World:
    command_count = 0

    def __init__(self, seed: int) -> None:
        self.home = Path(tempfile.mkdtemp(prefix="sim.")).resolve()
        self.keys: Json = {"seed": seed}
        self.transcript: list[str] = []
        self.now_ns = 0
        self.checkout(".")
        self.write("kubevirt.yaml", {})

    def checkout(self, where: str) -> None:
        for file in (HERE / "kv").iterdir():
            self.append(f"{where}/kv/{file.name}", file.read_text())

    def append(self, name: str, text: str) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.home / name, "a") as file:
            file.write(text)

    def write(self, name: str, value: Json) -> None:
        (self.home / name).write_text(json.dumps(value))

    def suite(self, *rows: Json, where: str = ".") -> None:
        runs = [row if "scenario" in row else {"scenario": row} for row in rows]
        self.write(f"{where}/rows.yaml", {"id": "rows", "provider": "local", "runs": runs})

    def tolerate(self, classes: str, where: str = ".") -> None:
        system = self.home / where / "kv/system.yaml"
        system.write_text(re.sub("tolerates: .*", f"tolerates: [{classes}]", system.read_text()))

    def rebuild(self, where: str = ".") -> None:
        self.append(f"{where}/kv/server", "rebuilt\n")

    def paths(self, pattern: str) -> list[Path]:
        return sorted(self.home.glob(pattern))

    def last(self, pattern: str) -> Path:
        return self.paths(pattern)[-1]

    def load(self, pattern: str) -> Json:
        return json.loads(self.last(pattern).read_text())

    def run(self, words: str, *statuses: int, where: str = ".", terminal: bool = False,
            verbose: bool = True, **keys: Json) -> Result:
        """The keys change the world for this command. Its status must be one of those given."""
        self.write("world.yaml", self.keys | keys)
        environment = {name: value for name, value in os.environ.items()
                       if name not in ("ORDEAL_OUTPUT", "ORDEAL_PROVIDER")}
        environment |= {"ORDEAL_WORLD": f"{self.home}/world.yaml",
                        "ORDEAL_SSH": f"{self.home}/ssh.yaml",
                        "ORDEAL_KUBEVIRT": f"{self.home}/kubevirt.yaml",
                        "ORDEAL_CACHE_DIR": f"{self.home}/cache",
                        "ORDEAL_VERBOSE": str(int(verbose and not terminal))}
        program = [str(PROGRAM)]
        if terminal:
            program[:0] = sys.executable, str(HERE / "../lib/in_terminal.py"), "80", "24"
        done = subprocess.run([*program, *shlex.split(words)], cwd=self.home / where,
                              env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=300)
        World.command_count += 1
        self.transcript.append(f"{where}$ {words} {keys or ''} -> {done.returncode}")
        self.append("transcript", f"{self.transcript[-1]}\n{done.stderr}{done.stdout}\n")
        before_ns = self.now_ns
        self.now_ns, writes = struct.unpack_from("qQ", self.last("world.yaml.state").read_bytes())
        allowed = statuses or (*range(INSUFFICIENT + 1), *[KILLED] * ("mishap" in keys))
        assert done.returncode in allowed, f"expected {allowed}: {done.stderr[-400:]}"
        return Result(done.returncode, done.stdout, done.stderr,
                      (self.now_ns - before_ns) / 1e9, writes)

    def trials(self) -> list[Json]:
        """Returns all but those of a hunt's shrinks and of its probes for cluster sizes."""
        trials = map(json.loads, self.last("world.yaml.truth").read_text().splitlines())
        return [t for t in trials if not t["nested"] and t["scenario"] != "size"]


def attempt(test: Callable[[World], None], seed: int) -> list[str]:
    """Returns the lines that describe a failure, whose directory stays."""
    world = World(seed)
    try:
        test(world)
    except Exception:
        return [*traceback.format_exc(-2).splitlines(), json.dumps(world.keys),
                *world.transcript[-12:], f"kept: {world.home}"]
    with contextlib.suppress(OSError):
        shutil.rmtree(world.home)
    return []


def git(w: World, *words: str) -> str:
    return subprocess.run(["git", "-c", "user.name=x", "-c", "user.email=x@example.org", *words],
                          cwd=w.home, check=True, text=True, capture_output=True).stdout.strip()


def print_point(number: int, test: Callable[..., None], problems: list[str]) -> None:
    print(f"{'not ok' if problems else 'ok'} {number} - {test.__name__}",
          *(f"#   {line}" for line in problems), sep="\n", flush=True)


def run_tests(names: dict[str, Any]) -> int:
    tests = [test for name, test in names.items() if name.startswith("test_")]
    failed = False
    for number, test in enumerate(tests, 1):
        problems = attempt(test, number)
        print_point(number, test, problems)
        failed |= bool(problems)
    print(f"1..{len(tests)}")
    return int(failed)
