# SPDX-License-Identifier: Apache-2.0
"""An ELF core file of a frozen x86-64 process (core(5), elf(5)).

gcore would write the gigabytes that Go and the JVM only reserve, and would wait for ever for a
thread in a held file operation. The kernel would run the process's signal handlers first.
"""
import ctypes
import os
import re
import struct
import time
from typing import Iterator, NamedTuple

from nodes import proc

PAGE = 4096
MAPPING_BYTES_MAX = 256 << 30  # more is a sanitizer's shadow
PTRACE_GETREGS, PTRACE_GETFPREGS, PTRACE_SEIZE, PTRACE_INTERRUPT = 12, 14, 0x4206, 0x4207
NT_PRSTATUS, NT_FPREGSET, NT_PRPSINFO, NT_AUXV, NT_FILE = 1, 2, 3, 6, 0x46494c45
PT_LOAD, PT_DYNAMIC, PT_NOTE, PT_PHDR = 1, 2, 4, 6
AT_PHDR, AT_PHNUM, DT_DEBUG = 3, 5, 21
RIP, RSP = 16, 19  # in struct user_regs_struct
PROGRAM_HEADER = struct.Struct("<IIQQQQQQ")
SMAPS = re.compile(r"^(\w+)-(\w+) (\S{4}) (\w+) \S+ \d+ *(.*)\n"
                   r"(?s:.*?)^Rss: +(\d+)(?s:.*?)^Anonymous: +(\d+)", re.M)
LIBC = ctypes.CDLL(None)
LIBC.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]


class Mapping(NamedTuple):
    start: int
    end: int
    rights: str
    offset: int
    path: str
    resident: bool
    modified: bool

    @property
    def is_file(self) -> bool:
        return self.path.startswith("/") and not self.path.endswith(" (deleted)")


def _note(kind: int, data: bytes) -> bytes:
    return struct.pack("<III8s", 5, len(data), kind, b"CORE") + data + bytes(-len(data) % 4)


def _table(data: bytes) -> dict[int, int]:
    return {tag: value for tag, value in struct.iter_unpack("<QQ", data)}


class Core:
    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.memory = os.open(f"/proc/{pid}/mem", os.O_RDONLY)
        self.threads = sorted(int(tid) for tid in os.listdir(f"/proc/{pid}/task"))
        with open(f"/proc/{pid}/auxv", "rb") as stream:
            self.auxv = stream.read()
        self.mappings = [
            Mapping(int(start, 16), int(end, 16), rights, int(offset, 16), path,
                    resident != "0", anonymous != "0")
            for start, end, rights, offset, path, resident, anonymous
            in SMAPS.findall(proc(pid, "smaps")) if path not in ("[vsyscall]", "[vvar]")]
        # The program and its libraries, each with one of its mappings.
        self.programs = {m.path: m for m in self.mappings if m.is_file and "x" in m.rights}
        self.size = 0

    def _read(self, address: int, length: int) -> bytes:
        try:
            return os.pread(self.memory, length, address)
        except (OSError, OverflowError):
            return b""

    def _word(self, address: int) -> int:
        return int.from_bytes(self._read(address, 8), "little")

    def library_names(self) -> dict[str, str]:
        """Returns the file behind each name in the dynamic linker's list, where they differ."""
        auxv = _table(self.auxv)
        table = self._read(auxv[AT_PHDR], auxv[AT_PHNUM] * PROGRAM_HEADER.size)
        headers = {header[0]: header for header in PROGRAM_HEADER.iter_unpack(table)}
        if PT_DYNAMIC not in headers or PT_PHDR not in headers:
            return {}
        dynamic = auxv[AT_PHDR] - headers[PT_PHDR][3] + headers[PT_DYNAMIC][3]
        debug = _table(self._read(dynamic, headers[PT_DYNAMIC][5]))
        link, names = self._word(debug.get(DT_DEBUG, 0) + 8), {}
        for _ in self.mappings:
            name = os.fsdecode(self._read(self._word(link + 8), 1024).partition(b"\0")[0])
            address = self._word(link + 16)
            for m in self.mappings if name.startswith("/") else ():
                if m.start <= address < m.end and m.path in self.programs:
                    names[os.path.normpath(name)] = m.path
            if (link := self._word(link + 24)) == 0:
                break
        return {name: path for name, path in names.items() if name not in self.programs}

    def _thread_notes(self, tid: int) -> bytes:
        registers, floats = (ctypes.c_uint64 * 27)(), ctypes.create_string_buffer(512)
        LIBC.ptrace(PTRACE_SEIZE, tid, None, None)
        LIBC.ptrace(PTRACE_INTERRUPT, tid, None, None)
        for _ in range(20):
            if LIBC.ptrace(PTRACE_GETREGS, tid, None, registers) == 0:
                LIBC.ptrace(PTRACE_GETFPREGS, tid, None, floats)
                break
            time.sleep(0.001)
        else:  # it waits in the kernel, which still knows these two
            words = proc(self.pid, f"task/{tid}/syscall").split()
            if len(words) > 2:
                registers[RSP], registers[RIP] = int(words[-2], 16), int(words[-1], 16)
        own_tid = re.findall(r"NSpid:.*\t(\d+)\n", proc(self.pid, f"task/{tid}/status"))
        status = struct.pack("<32xi76x216si4x", int(own_tid[0]), bytes(registers), 1)
        return _note(NT_PRSTATUS, status) + _note(NT_FPREGSET, floats.raw)

    def _notes(self) -> bytes:
        files = [m for m in self.mappings if m.path in self.programs]
        command = os.fsencode(proc(self.pid, "cmdline")).replace(b"\0", b" ").strip()
        own_pid = re.findall(r"NSpid:.*\t(\d+)\n", proc(self.pid, "status"))
        info = struct.pack("<24xi12x16s80s", int(own_pid[0]),
                           os.fsencode(proc(self.pid, "comm").strip()), command[:79])
        table = struct.pack("<QQ", len(files), PAGE)
        table += b"".join(struct.pack("<QQQ", m.start, m.end, m.offset // PAGE) for m in files)
        table += b"".join(os.fsencode(m.path) + b"\0" for m in files)
        return (_note(NT_PRPSINFO, info) + b"".join(map(self._thread_notes, self.threads))
                + _note(NT_AUXV, self.auxv) + _note(NT_FILE, table))

    def _kept(self, m: Mapping) -> tuple[int, list[tuple[int, int]]]:
        """Returns the mapping's size in the file, and its ranges that are no holes."""
        length = m.end - m.start
        if m.path in self.programs or m.path == "[vdso]":
            # gdb reads the rest from the file, and the build id from the first page.
            length = length if m.modified or m.path == "[vdso]" else PAGE * (m.offset == 0)
            return length, [(0, length)]
        if not m.resident or length > MAPPING_BYTES_MAX:
            return 0, []
        with open(f"/proc/{self.pid}/pagemap", "rb", buffering=0) as pagemap:
            entries = os.pread(pagemap.fileno(), length // PAGE * 8, m.start // PAGE * 8)
        return length, [(present.start() * PAGE, present.end() * PAGE)
                        for present in re.finditer(b"[\x80-\xff]+", entries[7::8])]

    def pieces(self, length_max: int) -> Iterator[tuple[int, bytes]]:
        """Yields offsets in the file with their data, and sets 'size'."""
        notes = self._notes()
        self.size = 64 + PROGRAM_HEADER.size * (len(self.mappings) + 1)
        head = struct.pack("<4sBBB9xHHIQQQIHHH6x", b"\x7fELF", 2, 1, 1, 4, 62, 1, 0, 64, 0, 0, 64,
                           PROGRAM_HEADER.size, len(self.mappings) + 1)
        head += PROGRAM_HEADER.pack(PT_NOTE, 0, self.size, 0, 0, len(notes), 0, 4)
        self.size += len(notes) + -(self.size + len(notes)) % PAGE
        for m in self.mappings:
            length, ranges = self._kept(m)
            flags = sum(bit for letter, bit in zip("rwx", (4, 2, 1)) if letter in m.rights)
            head += PROGRAM_HEADER.pack(PT_LOAD, flags, self.size, m.start, 0, length,
                                        m.end - m.start, PAGE)
            for start, end in ranges:
                for at in range(start, end, length_max):
                    yield self.size + at, self._read(m.start + at, min(length_max, end - at))
            self.size += length
        head += notes
        yield from ((at, head[at:at + length_max]) for at in range(0, len(head), length_max))
