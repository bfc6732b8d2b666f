# SPDX-License-Identifier: Apache-2.0
"""HTTP/1.1 on one socket (RFC 9112). It cannot dial, so it never sends a request again.
http.client takes several times as long, most of it for parsing headers as those of an e-mail."""

import re
import socket
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from attempt import Indeterminate, Misread, OverLimit
from incoming import RECEIVE_BYTES, Ended, Incoming
from web_messages import Fields, Headers

BODY_BYTES_MAX = 64 << 20  # before and after decompression
TOO_LARGE = f"a response has more than {BODY_BYTES_MAX >> 20} MiB"
FIELDS_MAX, FIELD_BYTES_MAX = 100, 64 << 10
TOO_MANY = f"a response has over {FIELDS_MAX} headers, or one of {FIELD_BYTES_MAX >> 10} KiB"
HTTP2_SETTINGS = b"\4\0\0\0\0\0"  # the type, flags and stream of a server's first frame
HTTP2_HEAD_BYTES = 9
WITH_BODY = ("PUT", "POST", "PATCH")
HEAD_END = re.compile(rb"\n\r?\n")
STATUS_LINE = re.compile(r"HTTP/(1\.\d|0\.9)[ \t]+([1-9]\d\d)(?!\S)")
TARGET = re.compile("[!-~]+")
FIELD_LINE = re.compile(r"[!-9;-~]+: (?:[^\r\n]|\r?\n[ \t])*")
CHUNK_SIZE = re.compile(rb"[ \t]*([0-9a-fA-F]+)[ \t]*(?:;|$)")


class Head(NamedTuple):
    status: int
    fields: Fields
    chunked: bool
    length: int | None  # of the body
    closes: bool


def check_limits(lines: list[str]) -> None:
    if len(lines) > 1 + FIELDS_MAX or max(map(len, lines)) > FIELD_BYTES_MAX:
        raise OverLimit(TOO_MANY)


@lru_cache(maxsize=32)  # most heads differ only in their date and length
def parse_head(text: bytes) -> Head:
    check_limits(lines := text.decode("latin-1").split("\n"))
    if not (first := STATUS_LINE.match(lines[0])):
        raise Indeterminate("malformed_reply")
    status, fields = int(first[2]), Fields(lines[1:])
    chunked = fields.get("transfer-encoding", "").lower().endswith("chunked")
    length = fields.get("content-length", "")
    connection = ",".join(fields.get_all("connection", [])).lower()
    closes = "close" in connection or (first[1] <= "1.0" and "keep-alive" not in connection
                                       and "keep-alive" not in fields)
    if status in (204, 304):
        return Head(status, fields, False, 0, closes)
    known = length.isdecimal() and not chunked
    return Head(status, fields, chunked, int(length[:20]) if known else None, closes)


@lru_cache(maxsize=32)
def format_fields(host: str, fields: tuple[tuple[str, str], ...], length: int | None) -> bytes:
    names = {name.lower() for name, _ in fields}
    implied = {"Host": host, "Accept-Encoding": "identity",
               "Content-Length": None if "transfer-encoding" in names else length}
    lines = [f"{name}: {value}" for name, value in implied.items()
             if value is not None and name.lower() not in names]
    lines += (f"{name}: {value}" for name, value in fields)
    if not all(map(FIELD_LINE.fullmatch, lines)) or ":" in "".join(names):
        raise ValueError("not a header")
    return "\r\n".join([*lines, "", ""]).encode("latin-1")


class Connection:
    """It is also the last response: getresponse() reads its head, and read() its body."""

    def __init__(self, sock: socket.socket, authority: str) -> None:
        self.sock, self.incoming = sock, Incoming(sock)
        host = authority.removesuffix(":80")
        self.host = host if host.isascii() else host.encode("idna").decode()
        self.closed = self.wants_body = False

    def close(self) -> None:
        self.closed = True
        self.sock.close()

    def request(self, method: str, path: str, body: bytes | None, headers: Headers) -> None:
        """After a ValueError nothing was sent."""
        if not TARGET.fullmatch(path):
            raise ValueError("not a path")
        length = len(body or b"") if body is not None or method in WITH_BODY else None
        self.wants_body = method != "HEAD"
        self.sock.sendall(b"".join((
            f"{method} {path} HTTP/1.1\r\n".encode(),
            format_fields(self.host, tuple(headers.items()), length), body or b"")))

    def read_head(self) -> Head:
        incoming = self.incoming
        if incoming.is_empty():
            incoming.receive()
        while not (end := HEAD_END.search(incoming.data, incoming.at)):
            self.check_partial_head(incoming.data[incoming.at:])
            incoming.receive()
        text, incoming.at = incoming.data[incoming.at:end.start()], end.end()
        return parse_head(text)

    @staticmethod
    def check_partial_head(text: bytes) -> None:
        if text[3:HTTP2_HEAD_BYTES] == HTTP2_SETTINGS:
            raise Misread("the server speaks HTTP/2, which needs a client program")
        if not b"HTTP/".startswith(text[:5]) and (len(text) >= HTTP2_HEAD_BYTES or b"\n" in text):
            raise Indeterminate("malformed_reply")
        check_limits(text.decode("latin-1").rstrip("\r\n").split("\n"))

    def getresponse(self) -> "Connection":
        """Skips interim responses."""
        while (head := self.read_head()).status < 200:
            pass
        self.head = head if self.wants_body else head._replace(chunked=False, length=0)
        self.status, self.headers = head.status, head.fields
        return self

    def counted(self, count: int) -> Iterator[bytes]:
        while count > 0:
            yield (piece := self.incoming.some(count))
            count -= len(piece)

    def chunks(self) -> Iterator[bytes]:
        while (size := CHUNK_SIZE.match(self.incoming.line())) and (count := int(size[1], 16)):
            yield from self.counted(count)
            if self.incoming.line():
                raise ValueError("a chunk is longer than its size")
        if not size:
            raise ValueError("no size of a chunk")
        with suppress(Ended):  # some servers close before the empty line
            while self.incoming.line():
                pass

    def pieces(self) -> Iterator[bytes]:
        """Yields the body as it arrives. Raises OSError or ValueError if it is not whole."""
        if self.head.chunked:
            yield from self.chunks()
        elif self.head.length is not None:
            yield from self.counted(self.head.length)
        else:
            with suppress(Ended):
                while True:
                    yield self.incoming.some(RECEIVE_BYTES)

    def read(self) -> bytes:
        """Returns the body, and closes a connection that can take no further request."""
        length = self.head.length
        if length is not None and length > BODY_BYTES_MAX:
            raise OverLimit(TOO_LARGE)
        body = self.read_pieces() if length is None else self.incoming.exactly(length)
        if self.head.closes or not self.incoming.is_empty():
            self.close()
        return body

    def read_pieces(self) -> bytes:
        body = bytearray()
        for piece in self.pieces():
            body += piece
            if len(body) > BODY_BYTES_MAX:
                raise OverLimit(TOO_LARGE)
        return bytes(body)
