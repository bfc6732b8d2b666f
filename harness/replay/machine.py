# SPDX-License-Identifier: Apache-2.0
"""One QEMU whose guest does the same each time (harness/replay/README.md).

All of its memory is anonymous files, so nothing of it outlives this process.
"""
import dataclasses
import json
import mmap
import os
import re
import select
import shutil
import socket
import struct
import subprocess
import time
from typing import Any, BinaryIO, Optional

import cache
import shared
from common import Failure, Json, memory_file, output_of, sha256, sha256_of_file, spawn

QEMU = "qemu-system-x86_64"
FIRMWARE = ("bios-256k.bin", "pvh.bin", "linuxboot_dma.bin", "kvmvapic.bin")
# x86-64-v3, without RDRAND. Without ERMS too: each step of 'rep movsb' is an instruction.
CPU = ("Nehalem,level=13,+xsave,+xsaveopt,+avx,+avx2,+bmi1,+bmi2,+fma,+f16c,+movbe,+abm,+aes,"
       "+pclmulqdq")
# In recording mode the main loop and the vCPU take one lock. Without it, QEMU sometimes skips too
# much idle time. The record itself is not needed.
ICOUNT = "sleep=off,rr=record,rrfile=/dev/null"
# An instruction takes 2^shift ns. The kernel calibrates its timer in a busy loop of fixed time,
# which would cost a minute at the shift 0 of jobs.
BOOT_SHIFT = 6
BOOT_GAP_NS = 50_000_000  # longer than a tick of the kernel at any speed
ICOUNT_STATE = b"\x0ctimer/icount\0\0\0\1"  # in a snapshot: before the clock's bias and count
# clearcpuid=141: QEMU 7.2 corrupts the flags if an interrupt follows the kernel's cmpxchg16b.
KERNEL_OPTIONS = (
    "console=ttyS0 quiet panic=-1 no_timer_check cryptomgr.notests mitigations=off tsc=reliable "
    "iomem=relaxed acpi_no_memhotplug norandmaps nowatchdog init_on_alloc=0 hardened_usercopy=off "
    "randomize_kstack_offset=off transparent_hugepage=never cgroup_disable=memory audit=0 "
    "apparmor=0 iommu=off clearcpuid=141")
# For each speed, in instructions per ns of the guest's clock, the divider of its APIC timer.
APIC_DIVIDERS = {1: 0x3, 2: 0x8, 4: 0x9}
# Physical addresses of the root image, the layers and the exchange: /dev/pmem0 to 3.
ADDRESSES = (128 << 30, 160 << 30, 192 << 30, 256 << 30)
EXCHANGE_BYTES = 1 << 30
ANSWER_TIMEOUT_S = 300


def find_qemu() -> str:
    path = shutil.which(QEMU)
    if os.uname().machine != "x86_64":
        raise Failure("deterministic runs need an x86-64 host")
    if path is None:
        raise Failure("QEMU is missing: apt-get install qemu-system-x86")
    return path


def describe_qemu(path: str) -> Json:
    """Returns its version and a hash of all that decides what it does."""
    real = os.path.realpath(path)
    prefix = os.path.dirname(os.path.dirname(real))
    parts = [real, f"{prefix}/lib/x86_64-linux-gnu/qemu/accel-tcg-x86_64.so"]
    folders = output_of(path, "-L", "help").splitlines()
    for name in FIRMWARE:
        parts += [f"{d}/{name}" for d in folders if os.path.exists(f"{d}/{name}")][:1]
    version = output_of(path, "--version").partition("\n")[0]
    return {"version": version.removeprefix("QEMU emulator version "),
            "sha256": sha256(" ".join(sha256_of_file(part) for part in parts
                                      if os.path.exists(part)).encode())}


@dataclasses.dataclass
class Hardware:
    qemu: str
    image: str  # the directory of kernel, initrd and root
    layers: tuple[BinaryIO, BinaryIO]  # Ordeal; the system's files
    identity: Json  # hashes of all these; "machine" has "memory_mib", "speed" and "date"

    @property
    def key(self) -> str:
        return cache.key(self.identity, CPU, ICOUNT, BOOT_SHIFT, BOOT_GAP_NS, KERNEL_OPTIONS)


def _path(stream: BinaryIO) -> str:
    return f"/proc/self/fd/{stream.fileno()}"


def _copy_data(source: int, target: int, size: int) -> None:
    """Copies all but the holes."""
    end = 0
    while end < size:
        try:
            start = os.lseek(source, end, os.SEEK_DATA)
        except OSError:  # only a hole is left
            return
        end = min(os.lseek(source, start, os.SEEK_HOLE), size)
        os.lseek(target, start, os.SEEK_SET)
        while start < end:
            start += os.sendfile(target, source, start, end - start)


class QemuEnded(Failure):
    """QEMU ended, and the guest's console gives no reason."""


class Machine:
    """Starts stopped: before its boot, or where the snapshot was taken. Jobs need a snapshot."""

    def __init__(self, hardware: Hardware, snapshot: Optional[BinaryIO] = None) -> None:
        self.hardware = hardware
        self.ram_bytes = hardware.identity["machine"]["memory_mib"] << 20
        self.ram = memory_file("ram", self.ram_bytes)
        self.exchange = memory_file("exchange", EXCHANGE_BYTES)
        self.mail = memory_file("mailbox", shared.SIZE)
        self.devices = memory_file("devices")
        self.console = memory_file("console")
        self.errors = memory_file("errors")
        self.root = open(os.path.join(hardware.image, "root.img"), "rb")
        self.box = shared.Mailbox(mmap.mmap(self.mail.fileno(), 0))
        self.running = False
        self.unread = b""
        self.shift = BOOT_SHIFT if snapshot is None else 0
        if snapshot is not None:
            self._load(snapshot)
        self.qmp, theirs = socket.socketpair()
        self.files = (self.ram, self.exchange, self.mail, self.devices, self.console, self.root)
        with theirs:
            self.qemu = spawn(
                self._command(theirs.fileno(), snapshot is not None), own_group=True,
                stdin=subprocess.DEVNULL, stdout=self.errors, stderr=self.errors,
                pass_fds=[theirs.fileno(), *(f.fileno() for f in self.files + hardware.layers)])
        self.ask("qmp_capabilities")
        deadline = time.monotonic() + ANSWER_TIMEOUT_S
        while self.ask("query-status")["status"] == "inmigrate":
            if time.monotonic() > deadline:
                raise Failure("QEMU does not load the snapshot")
            time.sleep(0.005)

    def __enter__(self) -> "Machine":
        return self

    def __exit__(self, *_: object) -> None:
        self.qemu.kill()
        self.qemu.wait()
        self.qmp.close()
        for stream in (*self.files, self.errors):
            stream.close()

    def _command(self, qmp: int, restoring: bool) -> list[str]:
        machine, ram = self.hardware.identity["machine"], _path(self.ram)
        words = f"""-nodefaults -no-user-config -display none -nic none -S -no-reboot -seed 1
            -accel tcg,thread=single -icount shift={self.shift},{ICOUNT} -cpu {CPU} -smp 1
            -machine pc,memory-backend=ram,smm=off,hpet=off,suppress-vmdesc=on
            -m {machine["memory_mib"]}M,slots=5,maxmem=512G -rtc base={machine["date"]},clock=vm
            -object memory-backend-file,id=ram,size={self.ram_bytes},share=on,mem-path={ram}
            -device pvpanic -action panic=pause -serial file:{_path(self.console)}
            -chardev socket,id=qmp,fd={qmp} -mon qmp,mode=control""".split()
        # The guest's clock follows the TSC, which counts instructions.
        options = (f"{KERNEL_OPTIONS} tsc_early_khz={machine['speed'] * 1000000} "
                   f"APIC_DIVIDER={APIC_DIVIDERS[machine['speed']]}")
        dimms = (self.root, *self.hardware.layers, self.exchange, self.mail)
        for number, (dimm, address) in enumerate(zip(dimms, (*ADDRESSES, shared.ADDRESS))):
            size = os.fstat(dimm.fileno()).st_size
            readonly = "off" if dimm in (self.exchange, self.mail) else "on"
            words += ["-object", f"memory-backend-file,id=m{number},size={size},share=on,"
                      f"readonly={readonly},mem-path={_path(dimm)}",
                      "-device", f"pc-dimm,memdev=m{number},addr={address}"]
            if dimm is not self.mail:
                options += f" memmap={size >> 20}M!{address >> 30}G"
        if restoring:
            words += ["-global", "migration.send-configuration=off",
                      "-incoming", f"exec:cat /proc/{os.getpid()}/fd/{self.devices.fileno()}"]
        return [self.hardware.qemu, *words, "-append", options,
                "-kernel", os.path.join(self.hardware.image, "vmlinuz"),
                "-initrd", os.path.join(self.hardware.image, "replay-initrd")]

    # ---- QMP ----

    def _explain_end(self) -> Failure:
        self.qemu.kill()
        self.qemu.wait()
        console, errors = (os.pread(f.fileno(), 1 << 24, 0).decode(errors="replace")
                           for f in (self.console, self.errors))
        if re.search("Out of memory|deadlocked on memory|No space left", console):
            return Failure(f"the guest ran out of its {self.ram_bytes >> 20} MiB of memory; raise "
                           "'memory_mib' or 'data_disk_mib' in system.yaml or in the scenario")
        if "Kernel panic" in console:
            return Failure("the guest's kernel panicked: " + " / ".join(console.splitlines()[:3]))
        said = [line for line in errors.splitlines() if "warning" not in line]
        return QemuEnded("QEMU ended: " + (" / ".join(said[-3:]) or "it was killed"))

    def _receive(self, timeout_s: float) -> Optional[Json]:
        while b"\n" not in self.unread:
            if not select.select([self.qmp], [], [], timeout_s)[0]:
                return None
            try:
                data = self.qmp.recv(65536)
            except ConnectionError:
                data = b""
            if not data:
                raise self._explain_end()
            self.unread += data
        line, _, self.unread = self.unread.partition(b"\n")
        message = json.loads(line)
        if message.get("event") in ("STOP", "RESUME"):
            self.running = message["event"] == "RESUME"
        return message

    def ask(self, command: str, **arguments: Any) -> Any:
        try:
            self.qmp.sendall(json.dumps({"execute": command, "arguments": arguments}).encode())
        except ConnectionError:
            raise self._explain_end()
        while (message := self._receive(ANSWER_TIMEOUT_S)) is not None:
            if "error" in message:
                raise Failure(f"QEMU refuses '{command}': {message['error'].get('desc')}")
            if "return" in message:
                return message["return"]
        raise Failure(f"QEMU does not answer '{command}'")

    def resume(self) -> None:
        self.ask("cont")

    def stop(self) -> None:
        """The guest does not notice."""
        self.ask("stop")

    def wait(self, timeout_s: float) -> bool:
        """Returns whether the machine has stopped."""
        while self.running and self._receive(timeout_s) is not None:
            pass
        return not self.running

    def instructions(self) -> int:
        return self.ask("query-replay")["icount"]

    def put_exchange(self, data: bytes) -> None:
        if len(data) > EXCHANGE_BYTES:
            raise Failure("the files that hold secrets exceed 1 GiB")
        self.exchange.truncate(0)
        self.exchange.truncate(EXCHANGE_BYTES)
        os.pwrite(self.exchange.fileno(), data, 0)

    # ---- snapshots: the memory, the mailbox, the devices, and the length of these ----

    def _set_clock(self, devices: bytearray) -> None:
        """Sets the saved clock, bias + (count << shift), for the shift 0 of jobs.

        When the guest pauses itself, QEMU may or may not skip to the next timer. A time beyond that
        timer makes both cases the same.
        """
        if devices.count(ICOUNT_STATE) != 1:
            raise Failure("this QEMU saves its clock in a form that Ordeal does not know")
        at = devices.index(ICOUNT_STATE) + len(ICOUNT_STATE)
        _, count = struct.unpack_from(">qq", devices, at)
        struct.pack_into(">q", devices, at, self.box[shared.PAUSED_NS] + BOOT_GAP_NS - count)

    def save(self, snapshot: BinaryIO) -> None:
        """The machine is stopped. 'migrate' would abort a QEMU that records."""
        self.ask("xen-save-devices-state", filename=_path(self.devices))
        _copy_data(self.ram.fileno(), snapshot.fileno(), self.ram_bytes)
        devices = bytearray(os.pread(self.devices.fileno(), 1 << 24, 0))
        if self.shift != 0:
            self._set_clock(devices)
        mail = self.box.memory[:shared.LOG + self.box[shared.LOG_BYTES]]
        os.pwrite(snapshot.fileno(), mail + devices + len(devices).to_bytes(8, "little"),
                  self.ram_bytes)

    def _load(self, snapshot: BinaryIO) -> None:
        _copy_data(snapshot.fileno(), self.ram.fileno(), self.ram_bytes)
        rest = os.pread(snapshot.fileno(), shared.SIZE, self.ram_bytes)
        devices_start = len(rest) - 8 - int.from_bytes(rest[-8:], "little")
        if devices_start < shared.LOG:
            raise Failure("the snapshot is damaged")
        self.box.memory[:devices_start] = rest[:devices_start]
        self.devices.write(rest[devices_start:-8])
