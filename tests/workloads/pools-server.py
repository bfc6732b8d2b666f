# SPDX-License-Identifier: Apache-2.0
"""Slots and seats in memory: pools-server.py BUG"""

import json
import sys
import time
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Lock
from typing import Any

BUG = sys.argv[1]
SLOTS = 1000 if BUG == "retry-takes-slot" else 6
slots: set[str] = set()
seats: dict[str, str] = {}
responses: dict[str, tuple[int, Any]] = {}
lock = Lock()


def serve_slots(method: str, slot: str = "") -> tuple[int, Any]:
    if method == "GET":
        return 200, sorted(slots)
    if method == "DELETE":
        slots.discard(slot)
        return 200, None
    free = next((f"s{i}" for i in range(SLOTS) if f"s{i}" not in slots or BUG == "one-slot"), None)
    if free is None or (BUG == "all-taken" and len(responses) > 20):
        return 200, None
    slots.add(free)
    return 200, free


def serve_seats(method: str, seat: str, holder: str = "") -> tuple[int, Any]:
    if method == "DELETE":
        if BUG != "keeps-seats":
            seats.pop(seat, None)
    elif seat in seats:
        return 409, None
    else:
        if BUG == "race":
            lock.release()
            time.sleep(0.005)
            lock.acquire()
        seats[seat] = holder
    return 200, None


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        kind, *rest = self.path[1:].split("/")
        key = self.headers["Idempotency-Key"]
        with lock:
            if key not in responses or (BUG == "retry-takes-slot" and self.command == "POST"):
                response = (serve_slots if kind == "slots" else serve_seats)(self.command, *rest)
            if self.command != "GET":
                response = responses.get(key) or responses.setdefault(key, response)
        data = json.dumps({"value": response[1]}).encode()
        self.send_response_only(response[0])
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_DELETE = do_GET


class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 64


Server(("", 8100), Handler).serve_forever()
