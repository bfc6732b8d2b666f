# SPDX-License-Identifier: Apache-2.0
"""A background worker. It runs a batch of jobs and removes them, in one transaction."""
from __future__ import annotations

import network
from gateway import Upstream
from switches import bug, oddity, planted

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

PAUSE_S = 1 if oddity("lag") else 0.2


class Worker:
    def __init__(self, address: str) -> None:
        self.store = Upstream(address)
        self.previous: list[int] = []  # the last batch, which only bugs need
        self.connected = False
        self.fetch()

    def fetch(self) -> None:
        self.store.call({"f": "later_read", "args": {}}, self.work)

    def rest(self, status: int, _: Any = None) -> None:
        if status != 200 and self.connected and bug("worker-never-reconnects"):
            return
        self.connected |= status == 200
        network.later(PAUSE_S, self.fetch)

    def work(self, status: int, pending: Any) -> None:
        if status != 200 or not (pending or self.previous):
            return self.rest(status)
        run = remove = [one for one in pending if one not in self.previous]
        if oddity("backlog"):
            run = remove = run[:max(2, int(len(run) * PAUSE_S / 2))]
        if planted("job-removed-late"):
            remove, self.previous = self.previous, run
        self.store.call({"f": "later_finish", "args": {"run": run, "remove": remove}}, self.rest)
