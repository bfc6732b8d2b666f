# SPDX-License-Identifier: Apache-2.0
"""Reads lines and counted bytes from a socket. socket.makefile() costs more than a response."""

import socket

RECEIVE_BYTES = 1 << 16


class Ended(ConnectionError):
    """The peer has closed the connection in order, which a reset is not."""


class Incoming:
    def __init__(self, sock: socket.socket) -> None:
        self.sock = sock
        self.data, self.at = b"", 0  # what has come, and how much of it was read

    def is_empty(self) -> bool:
        return self.at == len(self.data)

    def receive(self) -> None:
        if not (more := self.sock.recv(RECEIVE_BYTES)):
            raise Ended
        self.data, self.at = self.data[self.at:] + more, 0

    def line(self) -> bytes:
        """Returns it without its end. Raises ValueError if it has none."""
        while (end := self.data.find(b"\n", self.at)) < 0:
            if len(self.data) - self.at > RECEIVE_BYTES:
                raise ValueError("a line without end")
            self.receive()
        line, self.at = self.data[self.at:end], end + 1
        return line.removesuffix(b"\r")

    def some(self, most: int) -> bytes:
        """Returns at least one byte."""
        if self.at == len(self.data):
            self.receive()
        piece = self.data[self.at:self.at + most]
        self.at += len(piece)
        return piece

    def exactly(self, count: int) -> bytes:
        if (end := self.at + count) <= len(self.data):
            whole, self.at = self.data[self.at:end], end
            return whole
        pieces = []
        while count > 0:
            pieces.append(piece := self.some(count))
            count -= len(piece)
        return b"".join(pieces)
