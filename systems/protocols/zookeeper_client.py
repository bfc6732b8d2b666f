# SPDX-License-Identifier: Apache-2.0
"""ZooKeeper: a session with each node, and one request that may write.

After any doubt the session is closed: kazoo would send later what it could not send yet.

A write's position is its zxid. Reads have none: after an election the leader reports a higher
zxid than its followers do for the same state.
"""

import re
import threading
from contextlib import suppress
from functools import partial
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, KazooException, NodeExistsError, NoNodeError
from kazoo.handlers.threading import KazooTimeoutError

from attempt import Client, Failed, Indeterminate, Message, error_name
from versions import Conflict, Versions

SESSION_S = 4.0
ROOTS = {"register": "/registers", "set": "/sets", "append": "/lists", "lock": "/locks",
         "unique_ids": "/ids"}
ERRORS = (KazooException, KazooTimeoutError)


def close(session: Any) -> None:
    """Not waited for: it may take longer than an attempt."""
    def end() -> None:
        session.stop()
        session.close()
    threading.Thread(target=end, daemon=True).start()


def wake(event: threading.Event, _change: Any) -> None:
    event.set()


class Protocol(Client):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.sessions: dict[str, Any] = {}
        self.session: Any = None
        self.versions = Versions()

    # ---- sessions ----

    def command(self, word: bytes) -> str:
        try:
            with self.dial(self.request) as connection:
                connection.sendall(word)
                return connection.makefile().read()
        except OSError as error:
            raise Failed(error_name(error)) from error

    def describe_server(self) -> str:
        """A node that has no leader says so at once."""
        said = self.command(b"srvr")
        if "Mode: " not in said:
            raise Failed("not_serving")
        return said

    def connect(self) -> Any:
        more: Message = {}
        if self.options["user"]:
            more["auth_data"] = [("digest", f"{self.options['user']}:{self.options['password']}")]
        if self.tls:  # kazoo verifies the chain; the name is verified by describe_server()
            more.update(use_ssl=True, ca=self.tls.ca, certfile=self.tls.cert, keyfile=self.tls.key)
        self.describe_server()
        session = KazooClient(f"{self.request['host']}:{self.request['port']}", timeout=SESSION_S,
                              **more)
        if not session.start_async().wait(self.left()):
            close(session)
            raise Failed("no_session")
        return session

    def ask(self, request: str, *args: Any, **options: Any) -> Any:
        return getattr(self.session, request + "_async")(*args, **options).get(timeout=self.left())

    def record(self) -> None:
        """A server applies one write at a time, and its response has that one's zxid."""
        self.facts["position"] = [self.session.last_zxid >> 32, self.session.last_zxid]

    def change(self, request: str, *args: Any, **options: Any) -> Any:
        response = self.ask(request, *args, **options)
        self.record()
        return response

    def look(self, request: str, path: str) -> Any:
        """A read. None: there is no such znode."""
        try:
            if self.options["sync"]:
                self.ask("sync", path)
            return self.ask(request, path)
        except NoNodeError:
            return None
        except ERRORS as error:
            raise Failed(type(error).__name__) from error

    def provide(self, path: str) -> None:
        """Creates a znode that has never existed. Keys arise during the load, so theirs do too."""
        if self.objects.is_new(path):
            with suppress(NodeExistsError):
                self.ask("create", path)
        self.objects.add(path)

    def provide_root(self) -> None:
        root = ROOTS[self.capability]
        try:
            if self.objects.may_create(root):
                self.provide(root)
        except ERRORS as error:
            close(self.sessions.pop(self.request["node"]))
            raise Failed(type(error).__name__) from error

    def create_child(self, parent: str, name: object, **options: Any) -> Any:
        try:
            return self.change("create", f"{parent}/{name}", **options)
        except NoNodeError:
            self.provide(parent)
            return self.change("create", f"{parent}/{name}", **options)

    def write(self, path: str, value: bytes) -> None:
        try:
            self.change("set", path, value)
        except NoNodeError:
            try:
                self.change("create", path, value)
            except NodeExistsError:
                self.change("set", path, value)

    # ---- capabilities ----

    def register(self, function: str, args: Message) -> Message:
        path = f"/registers/{args['key']}"
        if function == "write":
            self.write(path, str(args["value"]).encode())
            return {}

        def read() -> tuple[Any, Any]:
            found = self.look("get", path)
            value = self.stored_value(found[0]) if found else None
            version = found[1].version if found else None
            self.versions.remember(args["key"], value, version)
            return value, version

        def write(version: int) -> None:
            try:
                self.change("set", path, str(args["value"]).encode(), version=version)
            except BadVersionError as error:
                raise Conflict from error

        if function == "read":
            return {"value": read()[0]}
        return self.versions.compare_and_set(args, read, write)

    def set(self, function: str, args: Message) -> Message:
        path = f"/sets/{args['key']}"
        if function == "read":
            return {"value": [int(name) for name in self.look("get_children", path) or []]}
        self.create_child(path, args["value"])
        return {}

    def unique_ids(self, function: str, args: Message) -> Message:
        """Only 'create2' returns a new znode's zxid, and ClickHouse Keeper may lack it."""
        return {"value": self.change("set", "/ids", b"").mzxid}

    def append(self, function: str, args: Message) -> Message:
        """Reads, then writes if nothing that was read has changed. One read needs no such check."""
        operations = args["value"]
        written = {key for action, key, _ in operations if action == "append"}
        one_read = not written and len({key for _, key, _ in operations}) == 1
        texts: dict[int, str] = {}
        versions: dict[int, int] = {}
        done = []
        for action, key, number in operations:
            if key not in texts:
                found = self.look("get", f"/lists/{key}")
                if not found and not one_read:  # a multi cannot check that a znode is absent
                    self.provide(f"/lists/{key}")
                texts[key], versions[key] = (
                    (found[0].decode(), found[1].version) if found else ("", 0))
            if action == "append":
                texts[key] += f" {number}"
                done.append([action, key, number])
            else:
                done.append([action, key, [int(word) for word in texts[key].split()]])
        if one_read:
            return {"value": done}
        transaction = self.session.transaction()
        for key, version in versions.items():
            if key in written:
                transaction.set_data(f"/lists/{key}", texts[key].encode(), version)
            else:
                transaction.check(f"/lists/{key}", version)
        results = transaction.commit_async().get(timeout=self.left())
        if any(isinstance(result, Exception) for result in results):
            raise Failed("conflict")
        self.record()
        return {"value": done}

    def lock(self, function: str, args: Message) -> Message:
        """The session with the lowest sequential znode has the lock, as long as it lives."""
        path = f"/locks/{args['lock']}"
        if function == "release":
            try:
                self.change("delete", args["token"])
            except NoNodeError as error:
                raise Failed("not_held") from error
            return {}
        own = self.create_child(path, "n", ephemeral=True, sequence=True)
        while before := [name for name in self.ask("get_children", path)
                         if name < own.rsplit("/", 1)[1]]:
            ended = threading.Event()
            if self.ask("exists", f"{path}/{max(before)}", watch=partial(wake, ended)):
                ended.wait(self.left())
            if self.left() <= 0.001:
                raise KazooTimeoutError
        return {"token": own}

    # ---- attempts ----

    def status(self) -> Message:
        said = self.describe_server()
        digests = re.findall(r"^([0-9a-f]+): (-?[0-9]+)$", self.command(b"hash"), re.M)
        position = re.search("Zxid: 0x([0-9a-f]+)", said)
        result = {"role": "primary" if re.search("Mode: (leader|standalone)", said) else "backup",
                  "term": int(position[1], 16) >> 32 if position else 0}
        if digests:  # of the tree at every 128th transaction
            result.update(applied=int(digests[-1][0], 16), digest=digests[-1][1])
        return result

    def attempt(self, function: str, args: Message) -> Message:
        if function == "status":
            return self.status()
        node = self.request["node"]
        if node in self.sessions and not self.sessions[node].connected:
            close(self.sessions.pop(node))
        self.session = self.sessions[node] = self.sessions.get(node) or self.connect()
        self.provide_root()
        try:
            result = dict(getattr(self, self.capability)(function, args))
        except ERRORS as error:
            close(self.sessions.pop(node))
            # Its place in the lock's queue ends with the session, and nobody was told of a lock.
            raise (Failed if function == "acquire" else Indeterminate)(
                type(error).__name__) from error
        self.facts["term"] = self.session.last_zxid >> 32
        return result
