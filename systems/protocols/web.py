# SPDX-License-Identifier: Apache-2.0
"""HTTP for the protocols that use it: a kept connection to each node. No request is sent twice,
and no redirect is followed."""

import http.client

from attempt import Client, Failed, Indeterminate, Message, Misread, OverLimit, error_name, is_idle
from web_messages import Headers, Response

HTTP2_SETTINGS = "\4\0\0\0\0\0"  # the type, flags and stream of a server's first frame
BODY_BYTES_MAX = 64 << 20  # before and after decompression
TOO_LARGE = f"a response has more than {BODY_BYTES_MAX >> 20} MiB"


class FinalResponse(http.client.HTTPResponse):
    """http.client skips only the interim response 100, and would take a 103 for the final one."""

    def begin(self) -> None:
        super().begin()
        while self.status < 200:
            self.headers = None  # type: ignore[assignment]
            super().begin()


def read_body(response: http.client.HTTPResponse) -> bytes:
    """Only a read without a size notices that a body is shorter than its Content-Length."""
    if response.length is not None and response.length <= BODY_BYTES_MAX:
        return response.read()
    if response.length or len(body := response.read(BODY_BYTES_MAX + 1)) > BODY_BYTES_MAX:
        raise OverLimit(TOO_LARGE)
    return body


class WebClient(Client):
    SHARES_PROCESS = True
    # After these statuses, a server may close the connection without announcing it.
    CLOSES_AFTER: tuple[int, ...] = ()

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.connections: dict[tuple[str, int], http.client.HTTPConnection] = {}

    def authority(self) -> str:
        host = self.tls.name(self.request) if self.tls else self.request["host"]
        return f"{host}:{self.request['port']}"

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.authority())
        connection.auto_open, connection.response_class = 0, FinalResponse
        connection.sock = self.dial(self.request)
        return connection

    def begin(self, connection: http.client.HTTPConnection, method: str, path: str,
              body: bytes | None, headers: Headers) -> http.client.HTTPResponse:
        """Sends the request, and reads the head of the response."""
        try:
            connection.sock.settimeout(self.left())
            connection.request(method, path, body, headers)
            connection.sock.settimeout(self.left_for_write())
            return connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            if getattr(error, "line", "")[3:9] == HTTP2_SETTINGS:
                raise Misread("the server speaks HTTP/2, which needs a client program") from error
            if type(error) in (http.client.HTTPException, http.client.LineTooLong):
                raise OverLimit("a response has over 100 headers, or one of 64 KiB") from error
            raise Indeterminate(
                error_name(error) if isinstance(error, OSError) else "malformed_reply") from error
        except ValueError as error:  # a line break in a header: nothing was sent
            connection.close()
            raise Failed("invalid_header", again=False) from error

    def send(self, method: str, path: str, body: bytes | None, headers: Headers) -> Response:
        target = self.request["node"], self.request["port"]
        connection = self.connections.pop(target, None)
        if connection and not (connection.sock and is_idle(connection.sock)):
            connection.close()
            connection = None
        connection = connection or self.connect()
        response = self.begin(connection, method, path, body, headers)
        try:
            whole = read_body(response)
        except OverLimit:
            response.close()
            connection.close()
            raise
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise Indeterminate(error_name(error)) from error
        if response.status in self.CLOSES_AFTER:
            connection.close()
        self.connections[target] = connection
        return Response(response.status, response.headers, whole)
