# SPDX-License-Identifier: Apache-2.0
"""The durable state of a node: its vote, a snapshot, and a WAL of the entries after the snapshot.

A WAL record is a line with a checksum. It replaces all earlier records from its index on.
"""
from __future__ import annotations

import json
import os
import time
from zlib import crc32

import network
from switches import BUG, bug, oddity

TYPE_CHECKING = False  # importing 'typing' would double the start time
if TYPE_CHECKING:
    from typing import Any
    Json = dict[str, Any]


def encode_records(entries: list[Json]) -> bytes:
    texts = (json.dumps(entry).encode() for entry in entries)
    return b"".join(b"%08x %s\n" % (crc32(text), text) for text in texts)


def read_file(name: str) -> bytes | None:
    if not os.path.exists(name) or bug("memory-only"):
        return None
    with open(name, "rb") as file:
        return file.read()


def load_json(name: str, default: Any) -> Any:
    content = read_file(name)
    return default if content is None else json.loads(content)


def sync_directory(path: str = ".") -> None:
    directory = os.open(path, os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def replace_file(name: str, content: bytes) -> None:
    draft = name if name == "snapshot" and bug("snapshot-in-place") else name + ".new"
    with open(draft, "wb") as file:
        file.write(content)
        file.flush()
        if not (name == "snapshot" and bug("snapshot-not-synced")):
            os.fsync(file.fileno())
    os.rename(draft, name)
    if not (name == "wal" and bug("wal-rename-not-synced")):
        sync_directory()


class Storage:
    def __init__(self) -> None:
        sync_directory()  # a killed process may have left a rename that is not durable
        self.term, self.vote = load_json("vote", [0, None])
        self.snapshot: Json = load_json("snapshot", {"index": 0, "term": 0, "state": "{}"})
        self.entries: list[Json] = []
        self.unwritten = b""
        self.synced_at = 0.0
        torn = self.replay_wal()
        if self.base and self.entries and bug("snapshot-hides-wal"):
            self.entries = []
        self.rewrite_wal(torn + b"\n" if torn and bug("append-after-torn-tail") else b"")

    def replay_wal(self) -> bytes:
        """Loads the entries that continue the snapshot. Returns the torn record, if any."""
        torn = b""
        for line in (read_file("wal") or b"").rstrip(b"\0").splitlines():
            if line[:8] != b"%08x" % crc32(line[9:]):
                if bug("torn-tail-fatal"):
                    raise SystemExit("the WAL has an incomplete record")
                torn = line
                break
            entry = json.loads(line[9:])
            while self.entries and self.entries[-1]["index"] >= entry["index"]:
                self.entries.pop()
            self.entries.append(entry)
        self.trim()
        return torn

    def trim(self) -> None:
        """Drops the entries that the snapshot covers, or all if they do not continue it."""
        conflict = any(one["index"] == self.base and one["term"] != self.snapshot["term"]
                       for one in self.entries)
        self.entries = [one for one in self.entries if one["index"] > self.base]
        if conflict or (self.entries and self.entries[0]["index"] != self.base + 1):
            self.entries = []

    def rewrite_wal(self, tail: bytes = b"") -> None:
        content, self.unwritten = encode_records(self.entries) + tail, b""
        replace_file("wal", content + bytes(16384 * oddity("preallocated-wal")))
        if hasattr(self, "wal") and bug("wal-unlinked"):
            return
        self.wal = open(os.open("wal", os.O_WRONLY | os.O_DSYNC * oddity("o-dsync")), "wb", 0)
        self.wal.seek(len(content))

    @property
    def base(self) -> int:
        return int(self.snapshot["index"])

    @property
    def last(self) -> int:
        return self.base + len(self.entries)

    def entry(self, index: int) -> Json:
        return self.entries[index - self.base - 1] if index > self.base else self.snapshot

    def save_vote(self, term: int, vote: str | None) -> None:
        self.term, self.vote = term, vote
        replace_file("vote", json.dumps([term, vote]).encode())

    def append(self, entries: list[Json], sync: bool = True) -> None:
        self.entries[entries[0]["index"] - self.base - 1:] = entries
        records = encode_records(entries)
        if bug("ack-before-write"):
            records, self.unwritten = self.unwritten, records
        self.wal.write(records)
        if time.monotonic() < self.synced_at + 1 and bug("fsync-each-second"):
            return
        if bug("fsync-after-reply"):
            return network.later(0.01, lambda: os.fdatasync(self.wal.fileno()))
        if sync and not oddity("o-dsync") and not bug("wal-not-synced"):
            os.fdatasync(self.wal.fileno())
            self.synced_at = time.monotonic()

    def save_snapshot(self, snapshot: Json) -> None:
        self.snapshot = snapshot
        self.trim()
        if bug("wal-trimmed-first"):
            self.rewrite_wal()
        replace_file("snapshot", json.dumps(snapshot).encode())
        if BUG != "wal-trimmed-first":
            self.rewrite_wal()
