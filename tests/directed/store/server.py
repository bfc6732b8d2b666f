# SPDX-License-Identifier: Apache-2.0
"""server.py PORT DIRECTORY [SETTING=VALUE...]: serves the Store of store.py over HTTP.

A Store has get(key), put(key, text), scan(prefix) and act(name).
"""
import json
import socketserver
import sys
import threading
from http.server import BaseHTTPRequestHandler
from typing import Any

from store import Store

SETTINGS = dict(word.split("=", 1) for word in sys.argv[3:])
REQUEST_BYTES_MAX = int(SETTINGS.pop("request_bytes_max", 1 << 30))
STORE = Store(sys.argv[2], SETTINGS)
# A comparison and its write are atomic, but different keys are written in parallel.
LOCKS = [threading.Lock() for _ in range(64)]


def serve(path: str, request: dict[str, Any]) -> tuple[int, Any]:
    if path.startswith("/act/"):
        return 200, STORE.act(path.removeprefix("/act/"))
    if "value" not in request:
        return 200, STORE.scan(path) if path.endswith("/") else STORE.get(path)
    with LOCKS[hash(path) % len(LOCKS)]:
        if "expected" in request and STORE.get(path) != str(request["expected"]):
            return 412, None
        return 200, STORE.put(path, str(request["value"]))


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, value = ((413, None) if len(body) > REQUEST_BYTES_MAX
                         else serve(self.path, json.loads(body or "{}")))
        text = json.dumps({"value": value}).encode()
        head = b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n" % (status, len(text))
        self.wfile.write(head + text)

    do_GET = do_POST


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        """The connection closes, so the client's outcome is indeterminate."""


Server(("", int(sys.argv[1])), Handler).serve_forever()
