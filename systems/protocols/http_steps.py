# SPDX-License-Identifier: Apache-2.0
"""An operation that is a list of requests, of which one takes effect (docs/CLIENTS.md).

The requests before that one only prepare it, so their failure is definite. After it, a failure
leaves the result unknown, and so the outcome.

A retry must repeat the request that takes effect, with the same captures and cookies. Any client
may send it, so a system that is retried has its preparations in the clients' shared directory.
"""

import fcntl
import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial

from attempt import Failed, Indeterminate, Message, Misread
from http_request import Request
from http_session import Session, before_the_write, is_rejection, try_lock
from templates import uuid_of

RIVALS_POLL_S = 0.001
FILE_DIGITS = 3  # the preparations of a run share 4,096 files

# Each returns a request's part of the result, and its captures; None if it ends the operation.
Sent = tuple[Message, Message | None]
Send = Callable[[Request, Message], Sent]


class Steps:
    """A preparation is a map of "result", "values" and "cookies"."""

    def __init__(self, session: Session, retried: bool) -> None:
        self.session, self.wire, self.retried = session, session.wire, retried

    def send_before(self, request: Request, values: Message, send: Send) -> Message:
        result: Message = {}
        captured: Message = {}
        for step in request.before:
            part, more = send(step, values | captured)
            if more is None:
                return {"result": part, "values": None}
            result, captured = result | part, captured | more
        return {"result": result, "values": captured, "cookies": self.session.own_lines}

    def prepare_once(self, make: Callable[[], Message]) -> Message:
        """Returns the preparation of an earlier or a concurrent attempt, if there is one."""
        asked = self.wire.request
        if not (self.retried and self.session.directory and "operation" in asked):
            return make()
        key = uuid_of([asked["operation"], asked["function"], sorted(asked["args"].items())])
        with self.session.locked(f"steps-{key[:FILE_DIGITS]}") as file:
            for line in file:
                if line.startswith(key):
                    with suppress(ValueError):  # its writer was killed
                        stored: Message = json.loads(line.removeprefix(key))
                        self.session.begin_own(stored["cookies"])
                        return stored
            made = make()
            if made["values"] is not None:
                file.write(f"\n{key}{json.dumps(made)}")
            return made

    def prepare_with_rivals(self, make: Callable[[], Message]) -> Message:
        """In a burst, waits until no rival is preparing, so that the effects race. Each holds a
        shared lock while it prepares."""
        write_at_ns = self.wire.request.get("write_at_ns")
        if not (write_at_ns and self.session.directory):
            return make()
        with open(f"{self.session.directory}/rivals", "a") as file:
            fcntl.flock(file, fcntl.LOCK_SH)
            made = make()
            fcntl.flock(file, fcntl.LOCK_UN)
            until = time.monotonic() + self.wire.left() / 2
            while made["values"] is not None and time.monotonic() < until and not (
                    time.monotonic_ns() >= write_at_ns and try_lock(file)):
                time.sleep(RIVALS_POLL_S)
            return made

    @contextmanager
    def not_rejected(self) -> Iterator[None]:
        """An undeclared rejection keeps the effect from being checked, so it needs a cause."""
        try:
            yield
        except Indeterminate as error:
            if is_rejection(self.wire.facts.get("http_status", 0)):
                raise Misread(str(error)) from error
            raise

    def prepare(self, request: Request, values: Message, send: Send) -> Message:
        with before_the_write(), self.not_rejected():
            return self.prepare_with_rivals(partial(
                self.prepare_once, partial(self.send_before, request, values, send)))

    def run(self, request: Request, values: Message, send: Send) -> Message:
        self.session.begin_own([])
        result: Message = {}
        if request.before:
            prepared = self.prepare(request, values, send)
            if prepared["values"] is None:
                return dict(prepared["result"])
            result, values = prepared["result"], values | prepared["values"]
        part, captured = send(request, values)
        if captured is None:
            return part
        try:
            for step in request.after:
                result, values = result | part, values | (captured or {})
                with self.not_rejected():
                    part, captured = send(step, values)
        except Failed as error:
            raise Indeterminate(str(error)) from error
        return result | part
