# SPDX-License-Identifier: Apache-2.0
"""What the clients of all protocols share: an attempt's deadline and outcome, sockets and TLS."""

import os
import re
import select
import socket
import threading
import time
import weakref
from contextlib import suppress
from functools import cache
from typing import Any

Message = dict[str, Any]
# With "hang_up", Ordeal loses a response on purpose, and timeout_ms limits only the wait for it.
# The request must still reach the server, and gets at least this long.
HANG_UP_SEND_MS = 900
# The filler of a padded value (systems/program/padding.h), which no history needs.
FILLER = r"(:\d+:)[a-pA-P]+"
LOAD_BEGAN = "load-began"  # a file of systems/program/session.c


class BadOption(Exception):
    """The user's options cannot work."""


def is_secret_reference(value: Any) -> bool:
    """A request's body may have a field of this name too."""
    return (isinstance(value, dict) and value.keys() <= {"secret", "file"}
            and isinstance(value.get("secret"), str) and value["secret"].isidentifier())


class Failed(Exception):
    """The attempt certainly had no effect. With again=False a retry would fail too."""

    def __init__(self, error: str, again: bool = True) -> None:
        super().__init__(error)
        self.again = again


class Missing(Failed):
    """The server says that the workload's table or queue does not exist."""


class Indeterminate(Exception):
    """The attempt may have taken effect, or may do so later."""


class OverLimit(Indeterminate):
    """The response exceeds a limit of Ordeal's own. The analyzer knows this prefix."""

    def __init__(self, limit: str) -> None:
        super().__init__(f"over_limit: {limit}")


def error_name(error: Exception) -> str:
    return "timeout" if isinstance(error, socket.timeout) else "reset"


def is_idle(connection: Any) -> bool:
    """A kept connection is readable only if the server has closed it, or has written unasked."""
    events = select.poll()
    events.register(connection, select.POLLIN)
    return not events.poll(0)


class Links:
    """The sockets of one client. Another thread can fence the client: it then sends no more."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
        self.fenced = False

    def add(self, link: socket.socket) -> socket.socket:
        with self.lock:
            if self.fenced:
                link.close()
                raise Indeterminate("client_ended")
            self.sockets.add(link)
        return link

    def fence(self) -> None:
        with self.lock:
            self.fenced = True
            for link in self.sockets:
                with suppress(OSError), socket.fromfd(link.fileno(), link.family, link.type) as own:
                    if link.fileno() >= 0:  # or the number may already be another client's
                        own.shutdown(socket.SHUT_RDWR)


@cache
def tls_context(ca: str | None, cert: str | None, key: str | None) -> Any:
    import ssl  # it is slow to load

    try:
        context = ssl.create_default_context(cafile=ca)
    except OSError as error:
        raise BadOption(f"tls: ca: '{ca}': {error.strerror}") from error
    try:
        if cert:
            context.load_cert_chain(cert, key, password=lambda: "")
    except OSError as error:
        raise BadOption(f"tls: cert and key: '{cert}': {error.strerror}") from error
    # Python 3.13 sets it, and then refuses the CAs that 'openssl req -x509' makes.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


class Tls:
    """The option 'tls'. Certificates are always verified."""

    def __init__(self, option: Any) -> None:
        given = {} if option is True else option
        for key, value in given.items():
            if key not in ("ca", "cert", "key", "name") or not isinstance(value, str):
                raise BadOption(f"tls: '{key}': it takes the files ca, cert and key, and a name")
        self.ca, self.cert, self.key = (given.get(key) for key in ("ca", "cert", "key"))
        if self.key and not self.cert:
            raise BadOption("tls: 'key' needs 'cert'")
        self.template = given.get("name")
        self.context = tls_context(self.ca, self.cert, self.key)

    def name(self, node: Message) -> str:
        """Returns the name that the node's certificate must have."""
        role = node.get("role", node["node"])
        return str(self.template or role).replace("{node}", node["node"]).replace("{role}", role)

    def wrap(self, plain: socket.socket, node: Message) -> socket.socket:
        try:
            return self.context.wrap_socket(plain, server_hostname=self.name(node))
        except OSError as error:
            why = getattr(error, "verify_message", None) or getattr(error, "reason", None)
            raise Failed(f"tls: {why or error_name(error) + ' in the handshake'}") from error


class Objects:
    """The tables, queues and other objects of a run. They are created before the load, and each
    only once: to create one again would hide its loss. Each that has existed has a file in the
    directory that the run's clients share. A client asks may_create() before its request, since
    another one may create the object meanwhile."""

    def __init__(self, greeting: Message) -> None:
        self.directory = greeting.get("session")
        self.restarted = LOAD_BEGAN in greeting.get("prepared", ())  # on saved disks
        self.used: set[str] = set()

    def load_began(self) -> bool:
        return self.restarted or bool(
            self.directory and os.path.exists(f"{self.directory}/{LOAD_BEGAN}"))

    def may_create(self, name: str) -> bool:
        return self.is_new(name) and not self.load_began()

    def path(self, name: str) -> str:
        return f"{self.directory}/object-{name.replace('/', '-')}"

    def is_new(self, name: str) -> bool:
        return name not in self.used and not (self.directory and os.path.exists(self.path(name)))

    def add(self, name: str) -> None:
        if self.directory and name not in self.used:
            os.close(os.open(self.path(name), os.O_WRONLY | os.O_CREAT, 0o600))
        self.used.add(name)


class Client:
    """A protocol implements attempt(), which returns the result or raises the outcome."""

    # All its sockets come from dial() and secure(), so it can be fenced without killing a process.
    SHARES_PROCESS = False

    def __init__(self, greeting: Message, options: Message) -> None:
        self.capability: str = greeting.get("capability") or ""
        self.nodes: list[Message] = greeting.get("nodes", [])
        self.options = options
        self.tls = Tls(options["tls"]) if options.get("tls", False) is not False else None
        self.links = Links()
        self.objects = Objects(greeting)
        self.request: Message = {}
        self.deadline = 0.0
        self.hang_up_s: float | None = None
        self.facts: Message = {}  # further keys of the response: position, term, served_by
        self.sent: list[str] = []  # the statements of this attempt, which bug reports quote

    def attempt(self, function: str, args: Message) -> Message:
        raise NotImplementedError

    def left(self) -> float:
        """Returns the seconds until the attempt's deadline."""
        return max(self.deadline - time.monotonic(), 0.001)

    def left_for_write(self) -> float:
        """Returns the seconds to wait for the response to a write that is sent now."""
        return min(self.hang_up_s or self.left(), self.left())

    def stored_value(self, data: bytes) -> int | str:
        """Returns a register's value. Ordeal itself verifies a padded one."""
        return data.decode(errors="replace") if self.request.get("padded") else int(data)

    def quote(self, text: str) -> str:
        return re.sub(FILLER, r"\1...", text) if self.request.get("padded") else text

    def idempotency_key(self) -> str:
        """Returns the key of this mutation under the option 'deduplicate', or ""."""
        return str(self.request.get("operation", "")) if self.options.get("deduplicate") else ""

    def dial(self, node: Message, secure: bool = True) -> socket.socket:
        try:  # a host as text would load the IDNA codec
            plain = socket.create_connection((node["host"].encode(), node["port"]), self.left())
        except OSError as error:
            raise Failed("refused" if isinstance(error, ConnectionRefusedError)
                         else "no_connection") from error
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.secure(plain, node) if secure else self.links.add(plain)

    def secure(self, plain: socket.socket, node: Message) -> socket.socket:
        """Begins TLS, if the options ask for it."""
        return self.links.add(self.tls.wrap(plain, node) if self.tls else plain)

    def respond(self, request: Message) -> Message:
        self.request, self.facts, self.sent = request, {}, []
        self.hang_up_s = request["timeout_ms"] / 1000 if request.get("hang_up") else None
        if self.hang_up_s:
            request["timeout_ms"] = max(request["timeout_ms"], HANG_UP_SEND_MS)
        self.deadline = time.monotonic() + request["timeout_ms"] / 1000
        try:
            result = self.attempt(request["function"], request["args"])
            response: Message = {"outcome": "ok", "result": result}
        except Failed as error:
            response = {"outcome": "fail", "error": str(error)}
            if not error.again:
                response["again"] = False
            if isinstance(error, Missing) and self.objects.load_began():
                response["vanished"] = True
        except Indeterminate as error:
            response = {"outcome": "unknown", "error": str(error)}
        if "error" in response:
            self.facts.pop("position", None)
        if self.sent:
            response["request"] = self.quote("; ".join(self.sent))
        return {"id": request["id"], **response, **self.facts}
