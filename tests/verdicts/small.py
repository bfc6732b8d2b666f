# SPDX-License-Identifier: Apache-2.0
"""What the services of defaults.sh share: an HTTP loop, an SQLite file and a log of JSON lines."""
import json
import os
import sqlite3
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

DATA = os.environ["DATA"]
BUG = os.environ["BUG"] == "1"
lock = threading.RLock()


def serve(handle: Callable[..., tuple[int, Any]]) -> None:
    """handle(method, path segments, body, headers) returns a status and a value."""
    class Handler(BaseHTTPRequestHandler):
        protocol_version, wbufsize, disable_nagle_algorithm = "HTTP/1.1", -1, True

        def answer(self) -> None:
            size = int(self.headers.get("Content-Length") or 0)
            raw = self.rfile.read(size)
            if len(raw) < size:
                self.close_connection = True
                return
            status, value = handle(self.command, self.path.split("/")[1:],
                                   json.loads(raw or "{}"), self.headers)
            text = json.dumps({"value": value}).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_PUT = do_POST = answer

        def log_message(self, *_: Any) -> None:
            pass

    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()


class Db:
    """Each statement is durable when it returns."""

    def __init__(self, *schema: str) -> None:
        self.db = sqlite3.connect(f"{DATA}/app.db", isolation_level=None, check_same_thread=False)
        for line in ("PRAGMA locking_mode=EXCLUSIVE", "PRAGMA journal_mode=WAL",
                     "PRAGMA synchronous=FULL",
                     "CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v INTEGER)", *schema):
            self.db.execute(line)

    def __call__(self, statement: str, *values: Any) -> list[Any]:
        with lock:
            return self.db.execute(statement, values).fetchall()

    def handle(self, method: str, path: list[str], body: Any, _: Any = None) -> tuple[int, Any]:
        """Counters and registers have one table, and differ only in their keys."""
        counter = path[0] == "c"
        if method == "GET":
            rows = self("SELECT v FROM kv WHERE k = ?", path[1])
            return 200, rows[0][0] if rows else 0 if counter else None
        self("INSERT INTO kv VALUES (?, ?) ON CONFLICT (k) DO UPDATE SET v = excluded.v"
             + " + v" * counter, path[1], body["value"])
        return 200, None


def sync_directory() -> None:
    directory = os.open(DATA, os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


class Store:
    """Registers in a snapshot and a log. A torn tail of the log is cut off."""

    def __init__(self) -> None:
        self.snapshot: dict[str, int] = {}
        if os.path.exists(f"{DATA}/snapshot"):
            with open(f"{DATA}/snapshot") as file:
                self.snapshot = json.load(file)
        self.state, good = dict(self.snapshot), 0
        self.log = open(f"{DATA}/wal", "ab+", buffering=0)
        self.log.seek(0)
        for line in self.log.read().splitlines(keepends=True):
            try:
                if not line.endswith(b"\n"):
                    break
                self.state.update([json.loads(line)])
            except ValueError:
                break
            good += len(line)
        self.truncate(good)
        sync_directory()

    def truncate(self, size: int) -> None:
        self.log.truncate(size)
        os.fsync(self.log.fileno())

    def checkpoint(self, state: dict[str, int]) -> None:
        with open(f"{DATA}/new", "w") as file:
            json.dump(state, file)
            file.flush()
            os.fsync(file.fileno())
        os.rename(f"{DATA}/new", f"{DATA}/snapshot")
        sync_directory()
        self.truncate(0)

    def handle(self, method: str, path: list[str], body: Any, _: Any = None) -> tuple[int, Any]:
        with lock:
            if method != "GET":
                self.log.write(json.dumps([path[1], body["value"]]).encode() + b"\n")
                os.fsync(self.log.fileno())
                self.state[path[1]] = body["value"]
            return 200, self.state.get(path[1])
