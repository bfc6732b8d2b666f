# SPDX-License-Identifier: Apache-2.0
"""HTTP for the protocols that use it: a kept connection to each node. No request is sent twice,
and no redirect is followed."""

from attempt import Client, Failed, Indeterminate, Message, error_name, is_idle
from web_connection import Connection
from web_messages import Headers, Response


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
              headers: Headers) -> Connection:
        """Sends the request, and reads the head of the response."""
        try:
            connection.sock.settimeout(self.left())
            try:
                connection.request(method, path, body, headers)
            except ValueError as error:  # as a line break in a header
                if isinstance(error, OSError):  # some errors of TLS are both
                    raise
                raise Failed("invalid_header", again=False) from error
            connection.sock.settimeout(self.left_for_write())
            return connection.getresponse()
        except OSError as error:
            connection.close()
            raise Indeterminate(error_name(error)) from error
        except (Failed, Indeterminate):
            connection.close()
            raise

    def send(self, method: str, path: str, body: bytes | None, headers: Headers) -> Response:
        target = self.request["node"], self.request["port"]
        connection = self.connections.pop(target, None)
        if connection and (connection.closed or not is_idle(connection.sock)):
            connection.close()
            connection = None
        connection = connection or self.connect()
        response = self.begin(connection, method, path, body, headers)
        try:
            whole = response.read()
        except Indeterminate:
            connection.close()
            raise
        except (OSError, ValueError) as error:
            connection.close()
            raise Indeterminate(error_name(error)) from error
        if response.status in self.CLOSES_AFTER:
            connection.close()
        self.connections[target] = connection
        return Response(response.status, response.headers, whole)
