# SPDX-License-Identifier: Apache-2.0
"""The engine of declared requests as a client program, and a server that writes given bytes."""
import json
import os
import socket
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import IO, Any

BUILD = os.environ.get("ORDEAL_BUILDDIR", ".")
COMMAND = [f"{BUILD}/ordeal-requests", "http"]
OPTIONS = {"user": "", "password": "", "headers": {}, "status": {}}


class Engine:
    def __init__(self, greeting: Any, options: Any, command: list[str] = COMMAND) -> None:
        self.program = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)
        assert self.respond({**greeting, "options": OPTIONS | options}) == {"protocol": 1}

    def respond(self, message: Any) -> Any:
        assert self.program.stdin and self.program.stdout
        print(json.dumps(message), file=self.program.stdin, flush=True)
        return json.loads(self.program.stdout.readline())

    def __del__(self) -> None:
        self.program.communicate()


def read_request(stream: IO[bytes]) -> bytes:
    """Returns the next request of HTTP/1.1 as it came, or nothing at the end."""
    head, length, chunked = b"", 0, False
    while line := stream.readline():
        head += line
        name, _, value = line.lower().partition(b":")
        length = int(value) if name == b"content-length" else length
        chunked |= name == b"transfer-encoding"
        if line == b"\r\n":
            break
    while chunked and not head.endswith(b"\n0\r\n\r\n") and (line := stream.readline()):
        head += line
    return head + stream.read(length)


class Server:
    """'app' gets each request with its connection, and returns whether that stays open."""

    def __init__(self, app: Callable[[bytes, socket.socket], bool]) -> None:
        self.app, self.listener = app, socket.create_server(("127.0.0.1", 0))
        self.node = {"node": "n1", "host": "127.0.0.1", "port": self.listener.getsockname()[1]}
        self.accepted = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            link = self.listener.accept()[0]
            self.accepted += 1
            threading.Thread(target=self.serve, args=(link,), daemon=True).start()

    def serve(self, link: socket.socket) -> None:
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(OSError), link, link.makefile("rb") as stream:
            while (request := read_request(stream)) and self.app(request, link):
                pass
