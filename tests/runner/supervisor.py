# SPDX-License-Identifier: Apache-2.0
"""Runs one test and ends all of its processes.

Each test has its own supervisor process, which is a subreaper (prctl(2)). So daemons that
leave the test's session remain its descendants: it finds them, and counts their CPU time.
"""
import contextlib
import ctypes
import os
import select
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO, NamedTuple

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
POLL_S = 0.05
CPU_SAMPLE_S = 2
STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)


class Process(NamedTuple):
    name: str
    cpu_s: float  # with that of the children that it has waited for


def descendants() -> dict[int, Process]:
    """Returns each process below this one, by its pid."""
    children: dict[int, dict[int, Process]] = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb", buffering=0) as file:
            head, _, tail = file.read().decode(errors="replace").rpartition(")")
            fields = tail.split()
            children.setdefault(int(fields[1]), {})[int(pid)] = Process(
                head.partition("(")[2], sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK"))
    found: dict[int, Process] = {}
    parents = [os.getpid()]
    while parents:
        below = children.pop(parents.pop(), {})
        found.update(below)
        parents.extend(below)
    return found


def signal_descendants(number: int) -> None:
    for pid in descendants():
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, number)


def lower_priority() -> None:
    """With autogroups, a policy counts only within a session, which has its own nice value."""
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
        for _ in range(100):
            try:
                Path("/proc/self/autogroup").write_text("19")
                return
            except BlockingIOError:  # the host allows ten changes a second
                time.sleep(0.1)


class CpuMeter:
    """Sums the CPU time of all descendants.

    The kernel forgets the time of processes that die with their PID namespace, as a node's do.
    So this takes samples of the sum that it knows, and adds up the rises.
    """

    def __init__(self) -> None:
        self.total_s = self.known_s = self.sampled_at = 0.0

    def sample(self) -> None:
        times = os.times()
        known_s = (times.children_user + times.children_system
                   + sum(process.cpu_s for process in descendants().values()))
        self.total_s += max(known_s - self.known_s, 0)
        self.known_s, self.sampled_at = known_s, time.monotonic()


class Supervisor:
    """Takes over the signals and the children of the calling process."""

    def __init__(self, command: list[str], environment: dict[str, str], log: BinaryIO,
                 background: bool, cpu: CpuMeter) -> None:
        self.log, self.cpu = log, cpu
        self.stdout, self.stderr = bytearray(), bytearray()
        self.interrupted = False
        self.childless = False
        for number in STOP_SIGNALS:
            signal.signal(number, lambda *_: setattr(self, "interrupted", True))
        # A SIGKILL for the runner's process group must leave the supervisor to clean up.
        os.setpgid(0, 0)
        libc = ctypes.CDLL(None, use_errno=True)
        for option, value in (PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, signal.SIGTERM):
            if libc.prctl(option, ctypes.c_ulong(value), 0, 0, 0) != 0:
                raise OSError(ctypes.get_errno(), "prctl failed")
        # If stderr were the log itself, '>/dev/stderr' would truncate it.
        (err_reader, err_writer), (out_reader, out_writer) = os.pipe(), os.pipe()
        self.streams = {err_reader: self.stderr, out_reader: self.stdout}
        self.test = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL,
                                     stdout=out_writer, stderr=err_writer, start_new_session=True,
                                     preexec_fn=lower_priority if background else None)

    def copy_output(self, timeout_s: float) -> None:
        for reader in select.select(list(self.streams), [], [], timeout_s)[0]:
            data = os.read(reader, 1 << 20)  # all that a pipe can hold
            self.streams[reader] += data
            self.log.write(data)

    def reap(self) -> None:
        try:
            while (child := os.waitpid(-1, os.WNOHANG))[0] != 0:
                if child[0] == self.test.pid and self.test.returncode is None:
                    self.test.returncode = os.waitstatus_to_exitcode(child[1])
        except ChildProcessError:
            self.childless = True

    def wait_until(self, condition: Callable[[], bool], timeout_s: float) -> bool:
        deadline = time.monotonic() + timeout_s
        while not condition() and time.monotonic() < deadline:
            self.copy_output(POLL_S)
            self.reap()
            if time.monotonic() >= self.cpu.sampled_at + CPU_SAMPLE_S:
                self.cpu.sample()
        return condition()

    def end_processes(self, grace_s: float) -> None:
        signal_descendants(signal.SIGTERM)
        signal_descendants(signal.SIGCONT)
        self.wait_until(lambda: self.childless, grace_s)
        # A process may fork between the listing and the signal.
        for _ in range(50):
            signal_descendants(signal.SIGKILL)
            if self.wait_until(lambda: self.childless, 0.2):
                break

    def finish(self, timeout_s: float, grace_s: float) -> str:
        """Waits for the test. Returns why its processes had to be ended, or ""."""
        problem = ""
        if not self.wait_until(lambda: self.test.returncode is not None or self.interrupted,
                               timeout_s):
            problem = f"timed out after {timeout_s:g} s"
        elif self.interrupted:
            problem = "interrupted"
        elif not self.wait_until(lambda: self.childless, grace_s):
            problem = "left processes running"
        if problem:
            problem += ": " + ", ".join(sorted({one.name for one in descendants().values()}))
            self.end_processes(grace_s)
        self.copy_output(0)
        self.cpu.sample()
        return problem
