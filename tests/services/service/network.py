# SPDX-License-Identifier: Apache-2.0
"""Non-blocking TCP connections and timers in one thread. What a broken connection held is lost."""
from __future__ import annotations

import json
import select
import socket
from bisect import insort
from time import monotonic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from storage import Json
    Parser = Callable[["Connection"], None]

BACKLOG_BYTES_MAX = 1 << 24
PEER_TIMEOUT_MS = 1000  # a new connection is faster than TCP's backoff after a partition
poller = select.poll()
handlers: dict[int, Callable[[], object]] = {}
timers: list[tuple[float, Callable[[], object]]] = []  # the earliest first


class Connection:
    def __init__(self, sock: socket.socket, parse: Parser) -> None:
        self.sock, self.parse = sock, parse
        self.input = self.output = b""
        self.closed = False
        self.on_close: Callable[[], None] = lambda: None
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        handlers[sock.fileno()] = self.on_ready
        poller.register(sock, select.POLLIN)

    def close(self) -> None:
        if not self.closed:
            self.closed = True
            del handlers[self.sock.fileno()]
            poller.unregister(self.sock)
            self.sock.close()
            self.on_close()

    def read_json(self) -> list[Json]:
        *lines, self.input = self.input.split(b"\n")
        return [json.loads(line) for line in lines]

    def write_json(self, message: Json) -> None:
        self.write(json.dumps(message).encode() + b"\n")

    def write(self, data: bytes) -> None:
        self.output += data
        try:
            self.output = self.output[self.sock.send(self.output):]
        except OSError as error:
            if not isinstance(error, BlockingIOError) or len(self.output) > BACKLOG_BYTES_MAX:
                return self.close()
        poller.modify(self.sock, select.POLLIN | select.POLLOUT * bool(self.output))

    def on_ready(self) -> None:
        if self.output:
            self.write(b"")
        try:
            data = self.sock.recv(65536)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            return self.close()
        self.input += data
        self.parse(self)


def listen(port: int, parse: Parser) -> None:
    server = socket.create_server(("", port))
    handlers[server.fileno()] = lambda: Connection(server.accept()[0], parse)
    poller.register(server, select.POLLIN)


def connect(address: str, port: int, parse: Parser) -> Connection:
    connection = Connection(socket.socket(), parse)
    connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, PEER_TIMEOUT_MS)
    connection.sock.connect_ex((address, port))
    return connection


def later(delay_s: float, action: Callable[[], object]) -> None:
    insort(timers, (monotonic() + delay_s, action), key=lambda timer: timer[0])


def dispatch(timeout_s: float) -> None:
    if timers:
        timeout_s = min(timeout_s, timers[0][0] - monotonic())
    for descriptor, _ in poller.poll(max(timeout_s, 0) * 1000):
        if descriptor in handlers:
            handlers[descriptor]()
    while timers and timers[0][0] <= monotonic():
        timers.pop(0)[1]()
