# SPDX-License-Identifier: Apache-2.0
"""server.py HABIT: registers with ETags, and counters with idempotency keys, behind a login."""
import itertools
import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

HABIT = sys.argv[1]
STARTED = time.monotonic()
TOKEN = "token-of-the-shop"
writes = itertools.count()
lock = threading.Lock()
registers: dict[str, int] = {}
additions: dict[str, tuple[str, int, float]] = {}


def serve(method: str, path: str, headers: Any, body: Any) -> tuple[int, Any]:
    now = time.monotonic()
    if HABIT == "deploying" and now < STARTED + 3:
        return 404, {"error": "no application yet"}
    if path == "/login":
        return (200, {"token": TOKEN}) if body["user"] == "demo" else (403, {"error": "who?"})
    if headers["Authorization"] != "Bearer " + TOKEN:
        return 401, {"error": "bad token"}
    if method != "GET" and "n" not in body:
        return 400, {"error": "n is required"}
    if path.startswith("/counters/") and method == "GET":
        return 200, {"total": sum(n for at, n, due in additions.values()
                                  if at == path and due <= now)}
    if path.startswith("/counters/"):
        key = headers["Idempotency-Key"] or str(len(additions))
        additions.setdefault(key, (path, body["n"], now + 0.5 * (HABIT == "late")))
        return (202, {"job": "/job"}) if HABIT == "queued" else (200, {})
    if path == "/job":
        return 200, {"state": "failed" if HABIT == "unlucky" else "succeeded"}
    if not path.startswith("/registers/"):
        return 404, {"error": "no such route"}
    if method == "GET":
        return 200, {"n": registers.get(path), "etag": f"v{registers.get(path)}"}
    if HABIT != "unconditional" and headers["If-Match"] not in (None, f"v{registers.get(path)}"):
        return 412, {"error": "stale"}
    if HABIT == "unlucky" and next(writes) == 2:
        return 202, {"job": "/job"}
    registers[path] = body["n"]
    return 200, {}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            status, body = serve(self.command, self.path, self.headers, json.loads(text or "{}"))
        data = json.dumps(body).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_GET


class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True

    def handle_error(self, *_: Any) -> None:
        """Clients hang up on purpose."""


Server(("", 8080), Handler).serve_forever()
