# SPDX-License-Identifier: Apache-2.0
"""server.py ADDRESS PORT FILE: durable lists of numbers. A restart loses the keys from 70 on."""
import json
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Lock
from typing import Any

lock = Lock()
db = sqlite3.connect(sys.argv[3], check_same_thread=False)
db.executescript("""PRAGMA synchronous = EXTRA;
                    CREATE TABLE IF NOT EXISTS items (key, value);
                    DELETE FROM items WHERE key >= 70""")


def execute(key: int, value: int | None = None) -> Any:
    if value is None:
        return [row[0] for row in db.execute("SELECT value FROM items WHERE key = ?", [key])]
    db.execute("INSERT INTO items VALUES (?, ?)", [key, value])
    return value


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"  # clients keep their connections

    def do_GET(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock, db:
            if self.path == "/txn":
                result = [[f, key, execute(key, n)] for f, key, n in json.loads(sent)["value"]]
            else:
                result = execute(*map(int, self.path.split("/")[2:]))
        body = json.dumps({"value": result}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
