# SPDX-License-Identifier: Apache-2.0
"""server.py NODE PORT BUG: n1 books seats under random ids, and the others forward to it.

With the bug 'fail-open', a node that cannot reach n1 books the seat itself.
"""
import json
import sys
import uuid
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Lock

NODE, PORT, BUG = sys.argv[1], int(sys.argv[2]), sys.argv[3]
bookings: dict[str, str] = {}
lock = Lock()


def execute(method: str, path: str) -> tuple[int, bytes]:
    seat, *rest = path.split("/")[2:]
    with lock:
        if method == "POST":
            if seat in bookings:
                return 409, b"{}"
            bookings[seat] = f"b{uuid.uuid4().hex[:8]}"
        if method == "DELETE":
            if bookings.get(seat) != rest[0]:
                return 404, b"{}"
            del bookings[seat]
        return 200, json.dumps({"booking": bookings.get(seat)}).encode()


def forward(method: str, path: str) -> tuple[int, bytes]:
    owner = HTTPConnection("n1", PORT, timeout=0.5)
    try:
        owner.connect()
    except OSError:
        return execute(method, path) if BUG == "fail-open" else (503, b"{}")
    owner.sock.settimeout(5)
    owner.request(method, path)
    response = owner.getresponse()
    return response.status, response.read()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        local = NODE == "n1" or self.command == "GET"
        status, body = (execute if local else forward)(self.command, self.path)
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_DELETE = do_GET


ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer(("", PORT), Handler).serve_forever()
