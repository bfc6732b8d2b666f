# SPDX-License-Identifier: Apache-2.0
"""The stateless tier: a proxy, a router of shards, or an API that leaves work to a worker.

It calls stores with lines of JSON. A call has an "id" and a "command", and its answer has that
"id", a "status" and a "value".
"""
from __future__ import annotations

import json
import os
from time import monotonic

import network
from machine import is_read
from switches import Handling, bug, oddity, planted

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from raft import Reply
    from storage import Json

STORE_PORT = 8082
BAD_GATEWAY, GATEWAY_TIMEOUT = 502, 504
TIMEOUT_S = 1.5
CACHE_S = 2
RELEASE = int(os.environ.get("RELEASE", 2))
DEFERRED = ("counter_add", "set_add")


class Upstream:
    def __init__(self, address: str) -> None:
        self.address = address
        self.link: network.Connection | None = None
        self.waiting: dict[int, Reply] = {}
        self.calls = 0

    def call(self, command: Json, reply: Reply) -> None:
        if not self.link or self.link.closed:
            self.link = network.connect(self.address, STORE_PORT, self.parse_answers)
            self.link.on_close = self.fail_all
        number = self.calls = self.calls + 1
        self.waiting[number] = reply
        network.later(TIMEOUT_S, lambda: self.finish(number, GATEWAY_TIMEOUT))
        self.link.write_json({"id": number, "command": command})

    def parse_answers(self, connection: network.Connection) -> None:
        for answer in connection.read_json():
            self.finish(answer["id"], answer["status"], answer["value"])

    def finish(self, number: int, status: int, value: Any = None) -> None:
        if number in self.waiting:
            self.waiting.pop(number)(status, value)

    def fail_all(self) -> None:
        for number in list(self.waiting):
            self.finish(number, BAD_GATEWAY)


class Gateway:
    def __init__(self, addresses: list[str], defers: bool) -> None:
        self.shards, self.defers = [Upstream(one) for one in addresses], defers
        self.cache: dict[str, tuple[float, Any]] = {}  # only a bug uses it

    def leader(self) -> str:
        return ""

    def status(self, reply: Reply) -> None:
        if oddity("deep-health-check"):
            self.shards[0].call({"f": "register_read", "args": {"key": -1}}, reply)
        else:
            reply(200, "up")

    def serve(self, command: Json, reply: Reply) -> None:
        args = command["args"]
        if oddity("rolling-upgrade"):
            command = command | {"release": RELEASE}
        shard = self.shards[args.get("key", args.get("resource", args.get("lock", 0)))
                            % len(self.shards)]
        if self.defers and command["f"] in DEFERRED:
            command = command | {"f": "later_add", "args": {"function": command["f"], **args}}

        def reply_from_cache(status: int, value: Any) -> None:
            name = json.dumps(args)
            if status == 200 and self.cache.get(name, (0, None))[0] < monotonic():
                self.cache[name] = monotonic() + CACHE_S, value
            with Handling(command):
                stale = status == 200 and self.cache[name][1] != value and bug("gateway-cache")
            reply(status, self.cache[name][1] if stale else value)

        with Handling(command):
            cached = is_read(command) and planted("gateway-cache")
        shard.call(command, reply_from_cache if cached else reply)
