# SPDX-License-Identifier: Apache-2.0
"""The replicated state machine. It executes each command once for its idempotency key.

A command has the method's name "f", its "args" and its idempotency "key". That of a client has
its "endpoint" and its time of arrival "at", on the monotonic clock that all local nodes share. With
a check-then-act bug it also has "seen", the data that the leader had when the request arrived.
"""
from __future__ import annotations

import json

import catalog
from endpoints import ABORTED, Refusal
from switches import Handling, bug, log_truth, oddity, planted

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from storage import Json

KEY_REUSED = 422
KEY_TTL_S = 6


def is_read(command: Json) -> bool:
    return bool(command["f"].endswith(("_read", "_get", "_lookup", "_poll", "_watch", "_state")))


class Machine(catalog.Catalog):
    def __init__(self) -> None:
        super().__init__()
        self.keys: Json = {}  # the arguments, the response and the time of each idempotency key

    def dump(self) -> str:
        return json.dumps({"data": self.data, "keys": self.keys})

    def restore(self, text: str) -> None:
        state, old = json.loads(text), self.data
        self.data, self.keys = state.get("data", {}), state.get("keys", {})
        if old.keys() - self.data.keys() and bug("snapshot-merged"):
            self.data = old | self.data
        if self.keys and bug("keys-not-in-snapshot"):
            self.keys = {}
        if self.data.get("slots") and bug("slots-not-in-snapshot"):
            self.data["slots"] = []
        catalog.damage_snapshot(self.data)

    def execute(self, command: Json) -> tuple[int, Any]:
        """Returns the HTTP status and the value."""
        self.command = command
        with Handling(command):
            return self.execute_once(command)

    def has_key(self, key: str) -> bool:
        return key in self.keys and not (
            oddity("key-ttl") and self.command["at"] > self.keys[key][-1] + KEY_TTL_S)

    def execute_once(self, command: Json) -> tuple[int, Any]:
        key, args = command.get("key", ""), command.get("args", {})
        if self.has_key(key) and not bug("keys-ignored") and not (
                command.get("key_was_new") and bug("key-check-race")
                or catalog.ignores_key(command)):
            first_args, status, value, _ = self.keys[key]
            if first_args != args and not bug("reused-key-accepted"):
                return KEY_REUSED, None
            if status != 200 and bug("replay-loses-status"):
                return 200, value
            return status, value
        self.seen = command.get("seen", self.data)
        try:
            status, value = 200, getattr(self, command["f"])(**args)
        except Refusal as refusal:
            status, value = refusal.args[0], None
        if not key or status == ABORTED:
            return status, value
        log_truth("executed")
        if not planted("key-after-effect"):
            self.remember(key, [args, status, value])
        elif self.data.setdefault(f"executed/{key}", command["at"]) != command["at"]:
            bug("key-after-effect")
        return status, value

    def remember(self, key: str, record: list[Any]) -> None:
        self.keys[key] = [*record, self.command.get("at", float("inf"))]
        if len(self.keys) > 100 and bug("keys-evicted"):
            del self.keys[next(iter(self.keys))]

    def begin_term(self) -> None:
        if self.data.get("slots") and bug("slots-reset-by-election"):
            self.data["slots"] = []
        if self.data.get("id") and (
                bug("ids-reset-by-election") or bug("tokens-reset-by-election")):
            self.data["id"] = 0
