# SPDX-License-Identifier: Apache-2.0
"""Two tickets for each event, in memory, with the planted bugs of ../README.md."""
import threading
import time
from collections import Counter


class Store:
    def __init__(self, _directory: str, settings: dict[str, str]) -> None:
        self.bug, self.lock = settings["bug"], threading.Lock()
        self.sold: Counter[str] = Counter()
        self.holders: set[str] = set()

    def find(self, number: str) -> str | None:
        return f"event-{number}" if int(number) < 20 else None

    def reserve(self, event: str, holder: str) -> bool:
        if self.bug == "closes" and len(self.holders) >= 12:
            return False
        sold = self.sold[event]
        time.sleep(0.001)
        with self.lock:
            if (sold if self.bug == "oversell" else self.sold[event]) < 2:
                self.sold[event] += 1
                self.holders.add(holder)
            return holder in self.holders

    def release(self, event: str, holder: str) -> bool:
        held = holder in self.holders
        time.sleep(0.001)
        with self.lock:
            if held if self.bug == "double-release" else holder in self.holders:
                self.sold[event] = max(self.sold[event] - 1, 0)
            self.holders.discard(holder)
        return True

    def usage(self, event: str) -> int:
        return min(self.sold[event], 1) if self.bug == "undercount" else self.sold[event]

    def act(self, path: str) -> object:
        function, *args = path.split("/")
        return getattr(self, function)(*args)
