# SPDX-License-Identifier: Apache-2.0
"""A client of ZooKeeper: a session with each node, and one request that may write.

client.py [--plain-reads]: without the sync that makes a node catch up before it reads.

After any doubt the session is closed: kazoo would send later what it could not send yet.

A write's position is its zxid. Reads have none: after an election the leader reports a higher
zxid than its followers do for the same state.
"""

import json
import re
import socket
import sys
import threading
import time
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import (
    BadVersionError, KazooException, NodeExistsError, NoNodeError)
from kazoo.handlers.threading import KazooTimeoutError

SESSION_S = 4.0
PLAIN_READS = "--plain-reads" in sys.argv[1:]


class NotDone(Exception):
    """Nothing was written, for certain."""


def command(question: dict[str, Any], word: bytes) -> str:
    address = (question["host"], question["port"])
    with socket.create_connection(address, question["timeout_ms"] / 1000) as connection:
        connection.sendall(word)
        return connection.makefile().read()


def serves(question: dict[str, Any]) -> str:
    """What the node says of itself; a node that has no leader says so at once."""
    said = command(question, b"srvr")
    if "Mode: " not in said:
        raise NotDone("not_serving")
    return said


class Session:
    def __init__(self, question: dict[str, Any]) -> None:
        self.deadline = time.monotonic() + question["timeout_ms"] / 1000
        self.zxid = 0  # of this attempt's last write
        self.client = KazooClient(f"{question['host']}:{question['port']}", timeout=SESSION_S)
        try:
            serves(question)
            if self.client.start_async().wait(self.left()):
                return
        except OSError as error:
            raise NotDone(type(error).__name__) from error
        self.close()
        raise NotDone("no_session")

    def close(self) -> None:
        """Not waited for: it may take longer than an attempt."""
        def end() -> None:
            self.client.stop()
            self.client.close()
        threading.Thread(target=end, daemon=True).start()

    def left(self) -> float:
        return max(self.deadline - time.monotonic(), 0.001)

    def ask(self, request: str, *args: Any, **options: Any) -> Any:
        return getattr(self.client, request + "_async")(*args, **options).get(timeout=self.left())

    def change(self, request: str, *args: Any, **options: Any) -> Any:
        """A write. A server applies one at a time, and its response has that one's zxid."""
        response = self.ask(request, *args, **options)
        self.zxid = self.client.last_zxid
        return response

    def look(self, request: str, path: str) -> Any:
        """A read.  None: there is no such node."""
        try:
            if not PLAIN_READS:
                self.ask("sync", path)
            return self.ask(request, path)
        except NoNodeError:
            return None
        except (KazooException, KazooTimeoutError) as error:
            raise NotDone(type(error).__name__) from error

    def create(self, path: str, value: bytes = b"", **options: Any) -> Any:
        try:
            return self.change("create", path, value, **options)
        except NoNodeError:
            self.provide(path.rsplit("/", 1)[0])
            return self.change("create", path, value, **options)

    def provide(self, path: str) -> None:
        """An empty node, unless there is one."""
        try:
            self.create(path)
        except NodeExistsError:
            pass

    def write(self, path: str, value: bytes) -> Any:
        """The new state of the node."""
        try:
            return self.change("set", path, value)
        except NoNodeError:
            pass
        try:
            return self.create(path, value, include_data=True)[1]
        except NodeExistsError:
            return self.change("set", path, value)


# ---- registers ----


def read(session: Session, path: str) -> dict[str, Any]:
    found = session.look("get", path)
    return {"value": int(found[0]) if found else None}


def cas(session: Session, path: str, args: dict[str, Any]) -> dict[str, Any]:
    found = session.look("get", path)
    value = int(found[0]) if found else None
    if value != args["expected"] or not found:
        return {"code": "value_mismatch", "value": value}
    try:
        session.change("set", path, str(args["value"]).encode(), version=found[1].version)
    except BadVersionError as error:
        raise NotDone("conflict") from error
    return {"code": "ok"}


# ---- transactions ----


def txn(session: Session, operations: list[Any]) -> dict[str, Any]:
    """Reads, then writes if nothing that was read has changed. One read needs no such check."""
    written = {key for action, key, _ in operations if action == "append"}
    one_read = not written and len({key for _, key, _ in operations}) == 1
    texts: dict[int, str] = {}
    versions: dict[int, int] = {}
    done = []
    for action, key, number in operations:
        if key not in texts:
            found = session.look("get", f"/lists/{key}")
            if not found and not one_read:  # a multi cannot check that a znode is absent
                session.provide(f"/lists/{key}")
            texts[key], versions[key] = (found[0].decode(), found[1].version) if found else ("", 0)
        if action == "append":
            texts[key] += f" {number}"
            done.append([action, key, number])
        else:
            done.append([action, key, [int(word) for word in texts[key].split()]])
    if one_read:
        return {"value": done}
    transaction = session.client.transaction()
    for key, version in versions.items():
        if key in written:
            transaction.set_data(f"/lists/{key}", texts[key].encode(), version)
        else:
            transaction.check(f"/lists/{key}", version)
    results = transaction.commit_async().get(timeout=session.left())
    if any(isinstance(result, Exception) for result in results):
        raise NotDone("conflict")
    session.zxid = session.client.last_zxid
    return {"value": done}


# ---- locks ----


def acquire(session: Session, path: str) -> dict[str, Any]:
    """Who has the node with the lowest number has the lock, as long as the session lives."""
    own = session.create(path + "/n", ephemeral=True, sequence=True)
    while True:
        before = [name for name in session.ask("get_children", path) if name < own.rsplit("/", 1)[1]]
        if not before:
            return {"token": own}
        ended = threading.Event()
        if session.ask("exists", f"{path}/{max(before)}", watch=lambda _, ended=ended: ended.set()):
            ended.wait(session.left())


def release(session: Session, token: str) -> dict[str, Any]:
    try:
        session.change("delete", token)
    except NoNodeError as error:
        raise NotDone("not_held") from error
    return {}


def run(session: Session, function: str, args: dict[str, Any]) -> dict[str, Any]:
    key = args.get("key", args.get("lock"))
    if function == "read" and CAPABILITY == "set":
        return {"value": [int(name) for name in session.look("get_children", f"/sets/{key}") or []]}
    if function == "read":
        return read(session, f"/registers/{key}")
    if function == "write":
        session.write(f"/registers/{key}", str(args["value"]).encode())
        return {}
    if function == "cas":
        return cas(session, f"/registers/{key}", args)
    if function == "add":
        session.create(f"/sets/{key}/{args['value']}")
        return {}
    if function == "txn":
        return txn(session, args["value"])
    if function == "acquire":
        return acquire(session, f"/locks/{key}")
    if function == "release":
        return release(session, args["token"])
    return {"value": session.write("/ids", b"").mzxid}  # of each write there is one


# ---- attempts ----

sessions: dict[str, Session] = {}


def attempt(question: dict[str, Any]) -> dict[str, Any]:
    node, function = question["node"], question["function"]
    session = sessions.pop(node, None)
    try:
        if session and not session.client.connected:
            session.close()
            session = None
        session = session or Session(question)
        session.deadline = time.monotonic() + question["timeout_ms"] / 1000
        session.zxid = 0
        result = run(session, function, question["args"])
        sessions[node] = session
        position = {"position": [session.zxid >> 32, session.zxid]} if session.zxid else {}
        return {"outcome": "ok", "result": result, "term": session.client.last_zxid >> 32, **position}
    except NotDone as error:
        if session:
            sessions[node] = session
        return {"outcome": "fail", "error": str(error)}
    except (KazooException, KazooTimeoutError) as error:
        if session:
            session.close()
        # With its session the place in the queue ends: nobody was told of a lock.
        sure = function == "acquire"
        return {"outcome": "fail" if sure else "unknown", "error": type(error).__name__}


def status(question: dict[str, Any]) -> dict[str, Any]:
    try:
        said = serves(question)
        digests = re.findall(r"^([0-9a-f]+): (-?[0-9]+)$", command(question, b"hash"), re.M)
    except (OSError, NotDone) as error:
        return {"outcome": "fail", "error": str(error)}
    follows = "Mode: follower" in said
    position = re.search("Zxid: 0x([0-9a-f]+)", said)
    result = {"role": "backup" if follows else "primary",
              "term": int(position[1], 16) >> 32 if position else 0}
    if digests:  # of the tree at every 128th transaction
        result.update(applied=int(digests[-1][0], 16), digest=digests[-1][1])
    return {"outcome": "ok", "result": result}


CAPABILITY = json.loads(sys.stdin.readline())["capability"]
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    answer = status(asked) if asked["function"] == "status" else attempt(asked)
    print(json.dumps({"id": asked["id"], **answer}), flush=True)
