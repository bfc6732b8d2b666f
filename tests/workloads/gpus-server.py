# SPDX-License-Identifier: Apache-2.0
"""Leases on GPUs, as docs/ALLOCATION.md describes them. The argument names a planted bug."""
import json
import os
import sqlite3
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

BUG, SIZE = sys.argv[1], int(os.environ.get("GPUS", "16"))
now = time.time if BUG == "wall-clock" else time.monotonic
lock = threading.Lock()
db = sqlite3.connect(os.environ["DATA"] + "/gpus.db", check_same_thread=False,
                     isolation_level=None)
db.executescript("""
    PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS leases (
        id INTEGER PRIMARY KEY AUTOINCREMENT, gpu, owner, epoch, ttl);
    CREATE TABLE IF NOT EXISTS epochs (last);
""")
epoch = db.execute("SELECT max(epoch) FROM leases" if BUG == "epoch-from-leases"
                   else "SELECT max(last) FROM epochs").fetchone()[0] or 0
# A restart gives each lease a whole TTL.
deadlines = {id: now() + ttl for id, ttl in db.execute("SELECT id, ttl FROM leases")}
former: dict[int, int] = {}
Response = tuple[int, Any]


def end(id: int) -> None:
    db.execute("DELETE FROM leases WHERE id = ?", [id])
    deadlines.pop(id, None)


def allocate(body: dict[str, Any]) -> Response:
    global epoch
    taken = {gpu for gpu, in db.execute("SELECT gpu FROM leases")}
    gpu = next((one for one in range(SIZE) if one not in taken), None)
    if gpu is None:
        return 409, {}
    epoch += 1
    ttl = body["ttl_ms"] / 1000
    db.execute("BEGIN")
    db.execute("REPLACE INTO epochs (rowid, last) VALUES (1, ?)", [epoch])
    id = db.execute("INSERT INTO leases (gpu, owner, epoch, ttl) VALUES (?, ?, ?, ?)",
                    [gpu, body["owner"], epoch, ttl]).lastrowid or 0
    db.execute("COMMIT")
    deadlines[id], former[id] = now() + ttl, gpu
    return 201, {"id": id, "gpu": gpu, "epoch": epoch}


def serve(method: str, path: list[str], body: dict[str, Any]) -> Response:
    for id in [id for id, at in deadlines.items() if at <= now() and BUG != "never-expires"]:
        end(id)
    if len(path) == 1:
        return allocate(body) if method == "POST" else (200, [
            {"gpu": gpu, "owner": owner}
            for gpu, owner in db.execute("SELECT gpu, owner FROM leases")])
    id, verb = int(path[1]), path[2] if len(path) > 2 else "free"
    row = db.execute("SELECT id, ttl FROM leases WHERE id = ?", [id]).fetchone()
    if row is None and BUG == "stale-" + verb:
        row = db.execute("SELECT id, ttl FROM leases WHERE gpu = ?", [former.get(id)]).fetchone()
    if row is None:
        return 404, {}
    if verb == "free":
        end(row[0])
    elif verb == "renew" and BUG != "renew-without-effect":
        deadlines[row[0]] = now() + row[1]
    return 200, {}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def handle_any(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        with lock:
            status, result = serve(self.command, self.path.split("/")[1:], body)
        text = json.dumps(result).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = handle_any


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: Any) -> None:
        if not isinstance(sys.exception(), OSError):
            super().handle_error(*_)


Server(("", 8080), Handler).serve_forever()
