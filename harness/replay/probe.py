# SPDX-License-Identifier: Apache-2.0
"""Tests that a QEMU is deterministic. QEMU does not promise it.

A guest boots and does a job, twice. The job sleeps and wakes thousands of times, because that is
where QEMU's threads race. The second time the host disturbs QEMU, and moves the guest to another.
"""
import random
import signal
import time

import cache
import equip
import jobs
import needs
import shared
from common import Failure, Json, Progress, memory_file
from machine import CPU, ICOUNT, Hardware, Machine, QemuEnded, describe_qemu, find_qemu

JOB = jobs.pack({"/ordeal/job/start": b"""python3 -IS -c '
import os, time
for _ in range(16000):
    time.sleep(2e-4)
print(time.monotonic_ns(), os.urandom(8).hex())'
"""})
HALF_TICKS = 100


class Divergence(Failure):
    """The guest works, but two of its runs differ."""


def _key(hardware: Hardware) -> str:
    return cache.key(hardware.identity["qemu"], hardware.identity["kernel"], CPU, ICOUNT)


def _disturb(machine: Machine) -> bool:
    for _ in range(5):
        machine.ask("query-status")
        machine.qemu.send_signal(signal.SIGSTOP)
        time.sleep(random.uniform(0, 0.002))
        machine.qemu.send_signal(signal.SIGCONT)
    return False


def _result(machine: Machine) -> tuple[bytes, list[int]]:
    if not machine.box.log()[:1].isdigit():
        raise Failure(f"the probe failed in the guest: {jobs.last_words(machine)}")
    return machine.box.log(), machine.box.digests(machine.box[shared.TICK])


def test(hardware: Hardware, progress: Progress) -> None:
    with jobs.boot(hardware, progress) as machine:
        jobs.submit(machine, JOB, "probe")
        jobs.advance(machine)
        straight = _result(machine)
        # On a busy host the probe may miss the race that recording prevents.
        records = machine.ask("query-replay")["mode"] == "record"
    cache.remove(hardware.key, "snapshot")
    with jobs.boot(hardware, Progress(quiet=True)) as machine, memory_file("snapshot") as snapshot:
        jobs.submit(machine, JOB, "probe")
        jobs.advance(machine, lambda: _disturb(machine) or machine.box[shared.TICK] >= HALF_TICKS)
        machine.save(snapshot)
        ended = machine.box[shared.STATE] == shared.FINISHED
        with Machine(hardware, snapshot) as restored:
            if not ended:
                jobs.advance(restored, lambda: _disturb(restored))
            disturbed = _result(restored)
    if straight != disturbed or not records:
        cache.remove(_key(hardware), "probe")
        raise Divergence(f"QEMU {hardware.identity['qemu']['version']} is not deterministic: "
                         + ("it ignores rr=record" if straight == disturbed else
                            "the guest's clock differed between two runs of the same probe"))
    with cache.store(_key(hardware), "probe") as passed:
        passed.write(b"passed\n")


def ensure(hardware: Hardware, progress: Progress) -> None:
    """Tests each QEMU once."""
    with cache.exclusively("probe"):
        if (passed := cache.find(_key(hardware), "probe")) is not None:
            passed.close()
        else:
            progress.say("guest: testing that this QEMU is deterministic, once")
            test(hardware, progress)


def doctor(request: Json, progress: Progress) -> list[Json]:
    """Returns the rows of 'ordeal doctor'."""
    rows: list[Json] = []
    check, fix = "qemu", "apt-get install qemu-system-x86"
    try:
        found = f"QEMU {describe_qemu(find_qemu())['version']}"
        rows.append({"check": check, "ok": True, "found": found, "fix": ""})
        if request["quick"]:
            return rows
        check, fix = "guest", "./bootstrap image, or install the package ordeal-vm"
        nodes = {"count": 1, "memory_mib": 0, "data_disk_mib": 0, "rate_is_limited": True}
        hardware, _ = equip.for_run(request["places"], needs.Needs({}, set()), nodes, progress)
        rows.append({"check": check, "ok": True, "found": hardware.image, "fix": ""})
        check, fix = "boot", ("run 'ordeal image build' or update the package ordeal-vm; if the "
                              "guest still fails, report it as a bug of Ordeal")
        test(hardware, progress)
        rows.append({"check": "determinism", "ok": True, "fix": "",
                     "found": "two runs of a probe were the same, one across a snapshot"})
    except Failure as failure:
        if isinstance(failure, Divergence):
            check, fix = "determinism", "use the QEMU of Debian 12 or 13"
        elif isinstance(failure, QemuEnded):
            check, fix = "qemu", "check the host's free memory, or use the QEMU of Debian 12 or 13"
        rows.append({"check": check, "ok": False, "found": str(failure), "fix": fix})
    return rows
