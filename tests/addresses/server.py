# SPDX-License-Identifier: Apache-2.0
"""Sharded registers whose nodes find each other by name.

server.py RESOLVE NAME ADDRESS DATA NAMES...

RESOLVE is "always", or a planted bug: "once" resolves the peers at each start, and "stored" at the
first start.
"""

import json
import os
import socket
import socketserver
import sqlite3
import sys
import threading
from typing import Any

RESOLVE, NAME, ADDRESS, DATA, *NAMES = sys.argv[1:]
PORT = 7000
LOCK = threading.Lock()
STORE = sqlite3.connect(os.path.join(DATA, "db"), isolation_level=None, check_same_thread=False)


def read(key: int | str) -> Any:
    return STORE.execute("select max(value) from registers where key = ?", [key]).fetchone()[0]


def write(key: int | str, value: int | str) -> None:
    STORE.execute("replace into registers values (?, ?)", [key, value])


def execute(function: str, key: int, value: int = 0, expected: int = 0, **_: Any) -> dict[str, Any]:
    found = read(key)
    if function == "read":
        return {"value": found}
    if function == "cas" and found != expected:
        return {"code": "value_mismatch", "value": found}
    write(key, value)
    return {"code": "ok"}


def find(name: str) -> str:
    if RESOLVE == "always":
        return name
    if RESOLVE == "once" or read(name) is None:
        write(name, socket.gethostbyname(name))
    return str(read(name))


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        line = self.rfile.readline()
        if not line:
            return
        request = json.loads(line)
        owner = NAMES[request["key"] % len(NAMES)]
        if owner == NAME:
            with LOCK:
                self.wfile.write(json.dumps(execute(**request)).encode() + b"\n")
        elif "forwarded" not in request:
            with socket.create_connection((PEERS[owner], PORT), timeout=1) as peer:
                peer.sendall(json.dumps(request | {"forwarded": True}).encode() + b"\n")
                self.wfile.write(peer.makefile("rb").readline())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128

    def handle_error(self, request: Any, client_address: Any) -> None:
        print(sys.exc_info()[1], flush=True)


socket.create_server((ADDRESS, 0)).close()  # fails unless the command has the current address
STORE.executescript("pragma locking_mode = exclusive; pragma journal_mode = wal;"
                    "create table if not exists registers (key primary key, value)")
PEERS = {name: find(name) for name in NAMES}
Server(("", PORT), Handler).serve_forever()
