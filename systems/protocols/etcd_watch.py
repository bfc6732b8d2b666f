# SPDX-License-Identifier: Apache-2.0
"""etcd's watches, which stay open through elections, restarts, partitions and compactions.

  write n   puts n, and in the same revision an entry of the key's log: wKEY/n has n, or -n if
            the key was absent
  write -n  deletes the key if it has n, and writes nothing else
  watch     a linearizable read lists the key and its log; then the key's watch is read until it
            has delivered the last change

The response is every value that the watch has delivered, so an event that was skipped, repeated
or reordered shows in all later responses. A watch that ends or falls silent is resumed after its
last revision at the attempt's node, as etcd's own client does. If etcd cancels it as compacted,
the log replaces the events that are gone, and nothing else.

With 'ahead', a second watch opens at a future revision. The first one supplies the events before
that revision, and the second one all others.
"""

import base64
import json
import queue
import socket
import threading
import time
from contextlib import suppress
from typing import Any

from attempt import Failed, Indeterminate, Message
from web import ERRORS
from web_messages import encode

WATCHES_MAX = 8  # of one client; the one that was read longest ago is closed
SILENCE_S = 5


def number_of(kv: Message) -> int:
    return int(base64.b64decode(kv["value"]))


def is_entry(kv: Message) -> bool:
    return b"/" in base64.b64decode(kv.get("key", ""))


class Stream:
    """The lines of one watch. A thread reads them: a timeout would break the response's buffer."""

    def __init__(self, client: Any, key: str, revision: int) -> None:
        request = {"create_request": {"key": encode(key), "start_revision": str(revision)}}
        headers, connection = client.headers(), client.connect()
        self.socket = connection.sock
        self.lines: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        response = client.begin(connection, "POST", "/v3/watch",
                                json.dumps(request, separators=(",", ":")).encode(), headers)
        self.socket.settimeout(None)
        threading.Thread(target=self.follow, args=(connection, response), daemon=True).start()

    def follow(self, connection: Any, response: Any) -> None:
        with suppress(*ERRORS), response:
            for line in response if response.status == 200 else ():
                self.lines.put(line)
        connection.close()
        self.lines.put(b"")

    def close(self) -> None:
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)


class Watch:
    def __init__(self, key: str) -> None:
        self.key = key
        self.items: list[int] = []
        self.revision = 0  # of the last event; at most, for a delete that was taken from the log
        self.next = 0  # where it resumes
        self.compacted = 0  # not 0: this compaction has cancelled it
        self.behind_since: float | None = None
        self.stream: Stream | None = None
        self.future: tuple[int, Stream] | None = None

    def close(self) -> None:
        if self.stream:
            self.stream.close()
        self.stream = None

    def close_future(self) -> None:
        if self.future:
            self.future[1].close()
        self.future = None

    def last(self) -> int:
        return self.items[-1] if self.items else 0

    def add(self, number: int, revision: int) -> None:
        self.items.append(number)
        self.revision, self.next = revision, revision + 1

    def take(self, line: bytes) -> None:
        """A line that is not understood ends the watch."""
        try:
            result = json.loads(line)["result"]
            self.compacted = int(result.get("compact_revision", 0))
            if self.compacted or result.get("canceled"):
                return self.close()
            for event in result.get("events", []):
                revision = int(event["kv"]["mod_revision"])
                if self.future and revision >= self.future[0]:
                    self.close()
                    self.stream, self.future = self.future[1], None
                    return None
                deleted = event.get("type") == "DELETE"
                self.add(-abs(self.last()) if deleted else number_of(event["kv"]), revision)
        except (KeyError, ValueError):
            self.close()
        return None

    def relist(self, listing: Message, put: int, deleted: bool) -> None:
        """Takes from the log what a compaction has removed, up to the first put after which a
        watch may start. That can be the compacted revision itself."""
        compacted, self.compacted = self.compacted, 0
        self.close_future()
        for kv in listing["kvs"]:
            revision = int(kv["mod_revision"])
            if revision <= self.revision or not is_entry(kv):
                continue
            if number_of(kv) < 0 < self.last():
                self.add(-self.last(), self.revision + 1)
            self.add(abs(number_of(kv)), revision)
            if self.next >= compacted:
                return
        if self.revision > put:
            return
        if deleted:
            self.add(-self.last(), put + 1)
        self.next = int(listing["header"]["revision"]) + 1

    def catch_up(self, client: Any, listing: Message) -> None:
        kvs = listing["kvs"]
        put, deleted = int(kvs[-1]["mod_revision"]), all(map(is_entry, kvs))
        self.next = self.next or int(kvs[0]["create_revision"])
        opened, line = False, b""
        while self.revision < put + deleted:
            self.behind_since = self.behind_since or time.monotonic()
            if not opened and time.monotonic() - self.behind_since > SILENCE_S:
                self.close()
            if self.stream is None:
                if opened:
                    raise Indeterminate("watch_ended" if line.endswith(b"\n") else "reset")
                self.behind_since, self.compacted, opened = time.monotonic(), 0, True
                self.stream = Stream(client, self.key, self.next)
            try:
                self.take(line := self.stream.lines.get(timeout=client.left()))
            except queue.Empty:
                raise Indeterminate("timeout") from None
            if self.compacted > self.next:
                self.relist(listing, put, deleted)
                opened = False
        self.behind_since = None


class Watches:
    def __init__(self, client: Any) -> None:
        self.client = client
        self.open: dict[str, Watch] = {}  # the one that was read last comes last

    def read(self, key: str, listing: Message, ahead: int) -> list[int] | None:
        if not listing.get("kvs"):
            return None
        watch = self.open[key] = self.open.pop(key) if key in self.open else Watch(key)
        if len(self.open) > WATCHES_MAX:
            oldest = self.open.pop(next(iter(self.open)))
            oldest.close()
            oldest.close_future()
        watch.catch_up(self.client, listing)
        start = int(listing["header"]["revision"]) + ahead
        if ahead and not watch.future and start >= watch.next:
            with suppress(Failed, Indeterminate):
                watch.future = start, Stream(self.client, key, start)
        return watch.items
