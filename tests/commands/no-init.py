#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Where nobody reaps orphans, 'ordeal recover' names the remedy. This process is such a PID 1."""
import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402

ORDEAL = os.path.abspath(os.environ["ORDEAL_BUILDDIR"] + "/ordeal")
PR_SET_CHILD_SUBREAPER = 36
SYSTEM = """{name: db, client: 'true', capabilities: [register], ports: [7000], nodes: 1,
install: exec sleep 600, start: exec sleep 600}"""


def descendants(pid: int) -> dict[int, str]:
    """Returns their command lines, parents first."""
    found = {}
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for child in map(int, children.read_text().split()):
                found |= {child: Path(f"/proc/{child}/cmdline").read_text()} | descendants(child)
    return found


host.need("local-nodes")
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
with host.work_directory() as work:
    os.chdir(work)
    os.environ.pop("XDG_RUNTIME_DIR", None)
    os.environ.update(TMPDIR=work, ORDEAL_OUTPUT=work + "/runs")
    Path("system.yaml").write_text(SYSTEM)
    run = subprocess.Popen([ORDEAL, "run", "./", "--provider", "local", "--nemesis", "none"],
                           stdout=subprocess.DEVNULL)
    while "sleep\x00600\x00" not in (victims := descendants(os.getpid())).values():
        assert run.poll() is None
        time.sleep(0.2)
    for step in signal.SIGSTOP, signal.SIGKILL:
        for pid in victims:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, step)
    run.wait()
    first = subprocess.run([ORDEAL, "recover"], capture_output=True, text=True, check=False)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    second = subprocess.run([ORDEAL, "recover"], capture_output=True, text=True, check=False)
    points = {"recover advises --init": "'--init'" in first.stdout + first.stderr,
              "and succeeds once the orphans are reaped":
              second.returncode == 0 and not list(Path().glob("ordeal-*/*/n1"))}
for number, (name, holds) in enumerate(points.items(), 1):
    print(f"{'not ' * (not holds)}ok {number} - {name}")
print(f"1..{len(points)}")
sys.exit(0 if all(points.values()) else f"{first}\n{second}")
