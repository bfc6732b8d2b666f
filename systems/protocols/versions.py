# SPDX-License-Identifier: Apache-2.0
"""A compare-and-set of values, on a server that compares versions.

The client reads first. If it finds the expected value, it sends that version. Otherwise it sends a
version that it read earlier, which the server must refuse. A refusal alone proves no mismatch,
because a version can change while the value stays. So each mismatch has a value that was read.

In a burst, rivals wait for the same instant after their reads, so that their writes race.
"""

import time
from collections.abc import Callable
from typing import Any

from attempt import Failed, Message

KEYS_MAX = 4096
VERSIONS_MAX = 4  # of one key


class Conflict(Failed):
    """The server refused a write because of its version."""

    def __init__(self, error: str = "conflict") -> None:
        super().__init__(error)


def is_outdated(old: Any, current: Any) -> bool:
    """A counter may start again after a delete, and then reach the old number once more."""
    one, other = (str(version).removeprefix("W/").strip('"') for version in (old, current))
    return int(one) < int(other) if one.isdecimal() and other.isdecimal() else one != other


class Versions:
    """The versions that one client has read, by key and value."""

    def __init__(self) -> None:
        self.seen: dict[str, dict[int, Any]] = {}  # values may be large, so it has their hashes

    def remember(self, key: Any, value: Any, version: Any) -> None:
        if value is None or version in (None, ""):
            return
        known = self.seen.setdefault(str(key), {})
        known[hash(str(value))] = version
        if len(known) > VERSIONS_MAX:
            del known[next(iter(known))]
        if len(self.seen) > KEYS_MAX:
            del self.seen[next(iter(self.seen))]

    def find_outdated(self, args: Message, current: Any) -> Any:
        """Prefers the version of the expected value. Returns None if there is none."""
        known = self.seen.get(str(args.get("key")), {})
        expected = known.get(hash(str(args["expected"])))
        return next((old for old in (expected, *reversed(known.values()))
                     if old is not None and is_outdated(old, current)), None)

    def compare_and_set(self, args: Message, read: Callable[[], tuple[Any, Any]],
                        write: Callable[[Any], Any], write_at_ns: int = 0) -> Message:
        """'read' returns a value and its version. 'write' takes a version, and may raise
        Conflict."""
        def is_expected(value: Any) -> bool:
            return value is not None and str(value) == str(args["expected"])

        value, version = read()
        if not is_expected(value):
            # Many servers ignore the condition on a missing key.
            version = None if value is None else self.find_outdated(args, version)
            if version is None:
                return {"code": "value_mismatch", "value": value, "compared": "client"}
        time.sleep(max(write_at_ns - time.monotonic_ns(), 0) / 1e9)
        try:
            write(version)
        except Conflict:
            if is_expected(value) and is_expected(value := read()[0]):
                raise
            return {"code": "value_mismatch", "value": value}
        return {"code": "ok"}
