# SPDX-License-Identifier: Apache-2.0
"""HTTP for the protocols that use it, by http.client: a kept connection to each node. No request is
sent twice, and no redirect is followed."""

import http.client
import socket
from contextlib import closing
from typing import Any, NamedTuple, cast

from attempt import Client, Failed, Indeterminate, Message, OverLimit, error_name, is_idle

BODY_BYTES_MAX = 64 << 20
TOO_LARGE = f"a response has more than {BODY_BYTES_MAX >> 20} MiB"
Headers = dict[str, str]


class Response(NamedTuple):
    status: int
    headers: Any  # its get() takes a name in any case
    body: bytes


class Lines:
    """The library takes the end of the connection for the end of a head. This stream does not."""

    def __init__(self, stream: Any) -> None:
        self.stream, self.close = stream, stream.close

    def readline(self, most: int) -> bytes:
        if not (line := bytes(self.stream.readline(most))).endswith(b"\n") and len(line) < most:
            raise ConnectionError
        return line


class Reader(http.client.HTTPResponse):
    def begin(self) -> None:
        """The library skips only the interim status 100, and takes the first of two lengths."""
        stream, self.fp = self.fp, cast(Any, Lines(self.fp))
        try:
            super().begin()
            while self.status < 200:
                self.headers = cast(Any, None)
                super().begin()
        finally:
            self.fp = self.fp and stream
        lengths = {one.strip() for one in self.headers.get_all("Content-Length", [])}
        if lengths and not self.chunked and (len(lengths) > 1 or self.length is None):
            raise http.client.HTTPException("no single length")

    def read(self, amt: int | None = None) -> bytes:
        """The whole body has a limit."""
        if amt is not None:
            return super().read(amt)
        size = self.length or 0
        if size <= BODY_BYTES_MAX:
            size = len(body := super().read(BODY_BYTES_MAX + 1 if self.length is None else None))
        if size > BODY_BYTES_MAX:
            raise OverLimit(TOO_LARGE)
        return body


class Connection(http.client.HTTPConnection):
    """It cannot dial, so it never sends a request again."""

    auto_open, response_class = 0, Reader

    def __init__(self, sock: socket.socket, authority: str) -> None:
        super().__init__(authority)
        self.sock = sock

    def send(self, data: Any) -> None:
        """Collects the head and the body, which then leave in one packet."""
        self.unsent.append(data)

    def send_request(self, method: str, path: str, body: bytes | None, headers: Headers) -> None:
        self.unsent: list[bytes] = []
        try:
            self.request(method, path, body, headers)
        except (ValueError, http.client.InvalidURL) as error:  # as a line break in a header
            raise Failed("invalid_header", again=False) from error
        self.sock.sendall(b"".join(self.unsent))


def outcome_of(error: Exception) -> Exception:
    if isinstance(error, (Failed, Indeterminate)):
        return error
    return Indeterminate(error_name(error) if isinstance(
        error, (OSError, http.client.IncompleteRead)) else "malformed_reply")


ERRORS = (OSError, ValueError, http.client.HTTPException, Failed, Indeterminate)


class WebClient(Client):
    SHARES_PROCESS = True
    # After these statuses, a server may close the connection without announcing it.
    CLOSES_AFTER: tuple[int, ...] = ()

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.connections: dict[tuple[str, int], Connection] = {}

    def authority(self) -> str:
        host = self.tls.name(self.request) if self.tls else self.request["host"]
        return f"{host}:{self.request['port']}"

    def connect(self) -> Connection:
        return Connection(self.dial(self.request), self.authority())

    def begin(self, connection: Connection, method: str, path: str, body: bytes | None,
              headers: Headers) -> Any:
        """Sends the request, and returns the Reader of its response, after the head."""
        try:
            connection.sock.settimeout(self.left())
            connection.send_request(method, path, body, headers)
            connection.sock.settimeout(self.left_for_write())
            return connection.getresponse()
        except ERRORS as error:
            connection.close()
            raise outcome_of(error) from None

    def send(self, method: str, path: str, body: bytes | None, headers: Headers) -> Response:
        target = self.request["node"], self.request["port"]
        connection = self.connections.pop(target, None)
        if connection and not (connection.sock and is_idle(connection.sock)):
            connection.close()
            connection = None
        connection = connection or self.connect()
        with closing(self.begin(connection, method, path, body, headers)) as response:
            try:
                whole = response.read()
            except ERRORS as error:
                connection.close()
                raise outcome_of(error) from None
        if response.status in self.CLOSES_AFTER:
            connection.close()
        self.connections[target] = connection
        return Response(response.status, response.headers, whole)
