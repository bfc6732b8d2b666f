# SPDX-License-Identifier: Apache-2.0
"""server.py HABIT: a checkout of several requests, whose payment adds to an account's total.

by-key    remembers each payment's idempotency key
by-cart   remembers the paid carts instead, so a retry must name the same cart
cancels   stores no key if the client has hung up, although it has charged
races     looks the key up before it charges, and stores it afterwards, without a lock
"""
import json
import select
import sys
import threading
import time
from collections import Counter
from contextlib import nullcontext
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

HABIT = sys.argv[1]
CHARGE_S = 0.02
carts: list[Any] = []
paid: set[Any] = set()
totals: Counter[str] = Counter()
data_lock, payment_lock = threading.Lock(), threading.Lock()


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def pay(self, cart: int) -> None:
        key = cart if HABIT == "by-cart" else self.headers["Idempotency-Key"]
        with nullcontext() if HABIT == "races" else payment_lock:
            if key in paid:
                return
            time.sleep(CHARGE_S)
            with data_lock:
                totals[str(carts[cart]["account"])] += carts[cart]["amount"]
            if HABIT != "cancels" or not select.select([self.connection], [], [], 0)[0]:
                paid.add(key)

    def serve(self, body: bytes) -> Any:
        _, kind, *rest = self.path.split("/")
        if kind == "accounts":
            return {"total": totals[rest[0]]}
        if not rest:
            with data_lock:
                carts.append(json.loads(body))
                return {"id": len(carts) - 1}
        if rest[1:] == ["pay"]:
            self.pay(int(rest[0]))
        return carts[int(rest[0])]

    def do_GET(self) -> None:
        text = json.dumps(self.serve(self.rfile.read(int(self.headers["Content-Length"] or 0))))
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    do_POST = do_GET


class Server(ThreadingHTTPServer):
    request_queue_size = 64

    def handle_error(self, *_: Any) -> None:
        """Clients hang up on purpose."""


Server(("", 8080), Handler).serve_forever()
