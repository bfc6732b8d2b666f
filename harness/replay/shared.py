# SPDX-License-Identifier: Apache-2.0
"""The memory that host and guest share. vm-images/replay-agent.c has the same layout.

While a run is deterministic, the host writes only when the machine is stopped, and the guest never
waits for the host. The rings serve the inspection of a frozen run.
"""
import mmap
import struct
from typing import Optional

ADDRESS = 320 << 30
SIZE = 32 << 20
TICK_NS = 5_000_000
DIGEST_TICKS = 50
NEVER = 2**64 - 1

# Offsets of 64-bit fields.
FREEZE_TICK, INTERRUPT_TICK, STATE, TICK, WALL_NS, LOG_BYTES = range(0, 48, 8)
ENTROPY, PAUSED_NS = 48, 80
# Values of STATE.
READY, FINISHED, FROZEN = 1, 2, 3

DIGESTS = 4096
DIGEST_COUNT_MAX = 1 << 20
LOG = DIGESTS + 4 * DIGEST_COUNT_MAX
FRAME = struct.Struct("<cI")


class Mailbox:
    def __init__(self, memory: mmap.mmap) -> None:
        self.memory = memory
        # One aligned store each, so that the other side never sees half a number.
        self.fields = memoryview(memory)[:DIGESTS].cast("Q")
        self.to_guest = Ring(self, counters=128, start=14 << 20, size=2 << 20)
        self.to_host = Ring(self, counters=256, start=16 << 20, size=16 << 20)

    def __getitem__(self, offset: int) -> int:
        return self.fields[offset // 8]

    def __setitem__(self, offset: int, value: int) -> None:
        self.fields[offset // 8] = value

    def digests(self, until_tick: int) -> list[int]:
        """Returns a digest of the guest's timing for every DIGEST_TICKS ticks."""
        count = min(until_tick // DIGEST_TICKS + 1, DIGEST_COUNT_MAX)
        return list(struct.unpack_from(f"<{count}I", self.memory, DIGESTS))

    def log(self, start: int = 0) -> bytes:
        return self.memory[LOG + start:LOG + self[LOG_BYTES]]


class Ring:
    """Frames from one writer to one reader. A frame is a kind and up to PAYLOAD_MAX bytes."""

    PAYLOAD_MAX = 1 << 20

    def __init__(self, box: Mailbox, counters: int, start: int, size: int) -> None:
        self.box, self.start, self.size = box, start, size
        self.written, self.read = counters, counters + 8

    def has_room(self, length: int = PAYLOAD_MAX) -> bool:
        return self.box[self.written] - self.box[self.read] + FRAME.size + length <= self.size

    def put(self, kind: bytes, payload: bytes = b"") -> None:
        """The caller has made sure of has_room()."""
        position = self.box[self.written]
        for data in (FRAME.pack(kind, len(payload)), payload):
            at = position % self.size
            first = min(len(data), self.size - at)
            self.box.memory[self.start + at:self.start + at + first] = data[:first]
            self.box.memory[self.start:self.start + len(data) - first] = data[first:]
            position += len(data)
        self.box[self.written] = position

    def _bytes(self, position: int, length: int) -> bytes:
        at = position % self.size
        first = min(length, self.size - at)
        return (self.box.memory[self.start + at:self.start + at + first]
                + self.box.memory[self.start:self.start + length - first])

    def get(self) -> Optional[tuple[bytes, bytes]]:
        position = self.box[self.read]
        if position == self.box[self.written]:
            return None
        kind, length = FRAME.unpack(self._bytes(position, FRAME.size))
        payload = self._bytes(position + FRAME.size, min(length, self.PAYLOAD_MAX))
        self.box[self.read] = position + FRAME.size + length
        return kind, payload
