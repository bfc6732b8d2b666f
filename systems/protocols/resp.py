# SPDX-License-Identifier: Apache-2.0
"""RESP, the protocol of Redis, on one socket. It cannot dial, so it never sends a command again,
and it has no handshake that would keep a command from a paused node."""

import socket
from collections.abc import Sequence
from typing import Any

from incoming import Incoming

DEPTH_MAX = 32


class Refusal(Exception):
    """The server's reply is an error. Its text begins with the code."""


def format_command(words: Sequence[Any]) -> bytes:
    command = b"*%d\r\n" % len(words)
    for word in map(str, words):
        command += b"$%d\r\n%s\r\n" % (len(text := word.encode("utf-8", "replace")), text)
    return command


class Connection:
    """Any OSError closes it."""

    def __init__(self, link: socket.socket) -> None:
        self.link, self.incoming = link, Incoming(link)
        self.not_utf8 = "replace"

    def read_value(self, depth: int = 0) -> Any:
        line = self.incoming.line()
        kind, rest = line[:1], line[1:]
        if kind == b"+":
            return rest.decode(errors="replace")
        if kind == b"-":
            return Refusal(rest.decode(errors="replace"))
        if kind in (b",", b"("):
            return rest.decode()
        if kind in (b"_", b"#"):
            return None if kind == b"_" else rest == b"t"
        number = int(rest)
        if kind == b":":
            return number
        if kind in (b"$", b"*") and number < 0:
            return None
        if kind in (b"*", b"~") and depth < DEPTH_MAX:
            items = [self.read_value(depth + 1) for _ in range(number)]
            return items if kind == b"*" else sorted(items, key=repr)
        if kind == b"%" and depth < DEPTH_MAX:
            return {str(self.read_value(depth + 1)): self.read_value(depth + 1)
                    for _ in range(number)}
        if kind in (b"$", b"=") and (text := self.incoming.exactly(number + 2)).endswith(b"\r\n"):
            return text[:-2].decode(errors=self.not_utf8)
        raise ValueError("not RESP")

    def send(self, *commands: Sequence[Any]) -> None:
        try:
            self.link.sendall(b"".join(map(format_command, commands)))
        except OSError:
            self.link.close()
            raise

    def any_reply(self) -> Any:
        """Returns an error too."""
        try:
            return self.read_value()
        except OSError:
            self.link.close()
            raise
        except ValueError as error:
            self.link.close()
            raise ConnectionResetError from error

    def reply(self) -> Any:
        if isinstance(value := self.any_reply(), Refusal):
            raise value
        return value

    def call(self, *words: Any) -> Any:
        self.send(words)
        return self.reply()
