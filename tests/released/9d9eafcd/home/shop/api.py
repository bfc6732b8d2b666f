# SPDX-License-Identifier: Apache-2.0
"""The payment service. A retry carries the idempotency key of its first attempt."""

import json
import socket
import socketserver
import sys
import time
from typing import Any

PORT, DB = int(sys.argv[1]), (sys.argv[2], int(sys.argv[3]))


def sql(statement: str, *values: Any) -> Any:
    with socket.create_connection(DB, timeout=10) as db:
        db.sendall(json.dumps([statement, values]).encode() + b"\n")
        return json.loads(db.makefile("rb").readline())


def charge(key: str, account: str, order: int, cents: int) -> dict[str, Any]:
    if not sql("SELECT 1 FROM charges WHERE key = ?", key):
        time.sleep(0.02)  # stands for the card network
        sql("INSERT OR IGNORE INTO charges VALUES (?, ?, ?, ?)", key, account, order, cents)
    return {}


def statement(account: str) -> dict[str, Any]:
    rows = sql("SELECT order_id, cents FROM charges WHERE account = ?", account)
    return {"charges": [{"order": order, "cents": cents} for order, cents in rows]}


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            request = json.loads(self.rfile.readline())
            if request["function"] == "charge":
                response = charge(request["key"], **request["args"])
            else:
                response = statement(**request["args"])
            self.wfile.write(json.dumps(response).encode() + b"\n")
        except (OSError, ValueError):
            pass  # the client sees a closed connection


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 256


Server(("", PORT), Handler).serve_forever()
