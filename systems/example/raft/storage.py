# SPDX-License-Identifier: Apache-2.0
"""Raft's persistent state: term, vote, snapshot and log, in one write-ahead log.

Each line of the file is a checksum and a JSON record. Every change is flushed
before its method returns, so only the last record can be torn.
"""

import contextlib
import json
import logging
import os
import zlib
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]


@contextlib.contextmanager
def fail_stop() -> Iterator[None]:
    """After a failed write or fsync, the contents of the file are unknown."""
    try:
        yield
    except OSError as error:
        logging.error("disk error: %s", error)
        os._exit(os.EX_IOERR)


def encode(record: Json) -> bytes:
    text = json.dumps(record).encode()
    return b"%08x %s\n" % (zlib.crc32(text), text)


class Log:
    def __init__(self, directory: str) -> None:
        self.path = os.path.join(directory, "wal")
        self.term = 0
        self.vote: str | None = None
        self.snapshot: Json = {"index": 0, "term": 0, "values": {}}
        self.entries: list[Json] = []  # those after the snapshot: {"term", "command"}
        with contextlib.suppress(FileNotFoundError), open(self.path, "rb") as file:
            for line in file:
                if line[:9] != b"%08x " % zlib.crc32(line[9:-1]):
                    logging.warning("dropping a torn record")
                    break
                self.replay(json.loads(line[9:]))
        self.rewrite()  # also flushes what a killed process left in the page cache

    @property
    def base(self) -> int:
        return self.snapshot["index"]

    @property
    def last(self) -> int:
        return self.base + len(self.entries)

    def entry(self, index: int) -> Json:
        return self.entries[index - self.base - 1]

    def term_at(self, index: int) -> int | None:
        if index == self.base:
            return self.snapshot["term"]
        return self.entry(index)["term"] if self.base < index <= self.last else None

    def set_term(self, term: int, vote: str | None) -> None:
        self.write({"term": term, "vote": vote})

    def append(self, after: int, entries: list[Json]) -> None:
        """Replaces all entries after that index."""
        self.write({"after": after, "entries": entries})

    def install(self, snapshot: Json) -> None:
        """Drops the entries that the snapshot covers, or all if they conflict with it."""
        agrees = self.term_at(snapshot["index"]) == snapshot["term"]
        self.entries = self.entries[snapshot["index"] - self.base:] if agrees else []
        self.snapshot = snapshot
        self.rewrite()

    def replay(self, record: Json) -> None:
        if "snapshot" in record:
            self.snapshot = record["snapshot"]
        if "term" in record:
            self.term, self.vote = record["term"], record["vote"]
        if "entries" in record:
            self.entries[record["after"] - self.base:] = record["entries"]

    def write(self, record: Json) -> None:
        with fail_stop():
            self.file.write(encode(record))
            self.file.flush()
            os.fsync(self.file.fileno())
        self.replay(record)

    def rewrite(self) -> None:
        """Atomically replaces the file by one record with the whole state."""
        with fail_stop():
            self.file = open(self.path + ".new", "wb")
            self.write({"snapshot": self.snapshot, "term": self.term, "vote": self.vote,
                        "after": self.base, "entries": self.entries})
            os.rename(self.path + ".new", self.path)
            directory = os.open(os.path.dirname(self.path), os.O_RDONLY)
            os.fsync(directory)
            os.close(directory)
