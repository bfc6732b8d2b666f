# SPDX-License-Identifier: Apache-2.0
"""The Python side of python_call(), whose messages python.h describes."""

import json
import signal
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any


class Failure(Exception):
    """The host or a server is at fault."""

    def __init__(self, text: str, *path: str) -> None:
        super().__init__(text)
        self.path = path  # the keys that lead to the mistake in the user's file


class Refusal(Failure):
    """The user's input is at fault."""


@contextmanager
def within(place: str) -> Iterator[None]:
    """Puts the place before the message of a failure."""
    try:
        yield
    except Failure as error:
        raise type(error)(f"{place}: {error}", *error.path) from None


def send(message: dict[str, Any]) -> None:
    try:
        line = json.dumps(message, ensure_ascii=False).encode()
    except UnicodeEncodeError:
        raise Refusal("a path or an option is not UTF-8") from None
    sys.stdout.buffer.write(line + b"\n")
    sys.stdout.buffer.flush()


def receive() -> Any:
    """The caller's time does not count against the program's limit."""
    left_s = signal.alarm(0)
    message = json.loads(sys.stdin.buffer.readline())
    signal.alarm(left_s)
    if "error" in message:
        raise (Refusal if message["usage"] else Failure)(message["error"])
    return message["result"]


def ask(question: str, **arguments: Any) -> Any:
    send({"ask": question, **arguments})
    return receive()


def serve(work: Callable[[Any], Any], limit_s: int) -> None:
    """Answers the caller's request."""
    def expire(*_: object) -> None:
        raise Failure(f"no result within {limit_s} s")

    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGALRM, expire)
    signal.alarm(limit_s)
    try:
        send({"result": work(receive())})
    except Failure as error:
        send({"error": str(error).replace("\0", "?").encode(errors="replace").decode(),
              "usage": isinstance(error, Refusal), "path": error.path})
