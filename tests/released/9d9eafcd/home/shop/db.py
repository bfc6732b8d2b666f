# SPDX-License-Identifier: Apache-2.0
"""The database: SQLite behind a socket. Each connection sends one statement."""

import json
import socketserver
import sqlite3
import sys

DB = sqlite3.connect(sys.argv[2], isolation_level=None)
DB.execute("PRAGMA journal_mode = WAL")
DB.execute("PRAGMA synchronous = FULL")
DB.execute("CREATE TABLE IF NOT EXISTS charges (key TEXT, account, order_id, cents)")


class Handler(socketserver.StreamRequestHandler):
    timeout = 1

    def handle(self) -> None:
        line = self.rfile.readline()
        if line:
            rows = DB.execute(*json.loads(line)).fetchall()
            self.wfile.write(json.dumps(rows).encode() + b"\n")


class Server(socketserver.TCPServer):
    allow_reuse_address = True
    request_queue_size = 256

    def handle_error(self, request: object, address: object) -> None:
        print("request failed:", sys.exc_info()[1], flush=True)


Server(("", int(sys.argv[1])), Handler).serve_forever()
