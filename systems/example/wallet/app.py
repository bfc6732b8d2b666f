# SPDX-License-Identifier: Apache-2.0
"""A wallet service. It reads PORT and DATABASE_URL from the environment.

openapi.yaml describes its API.
"""

import json
import os
import re
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

import psycopg2


def top_up(sql: Any, wallet: int, amount: int, key: str | None) -> None:
    sql.execute("SELECT FROM topups WHERE idempotency_key = %s", [key])
    if sql.rowcount == 0:
        sql.execute("INSERT INTO topups VALUES (%s, %s, %s)", [wallet, amount, key])


def balance(sql: Any, wallet: int) -> int:
    sql.execute("SELECT coalesce(sum(amount), 0) FROM topups WHERE wallet = %s", [wallet])
    return int(sql.fetchone()[0])


def set_label(sql: Any, wallet: int, text: str) -> None:
    sql.execute("INSERT INTO labels VALUES (%s, %s)"
                " ON CONFLICT (wallet) DO UPDATE SET text = excluded.text", [wallet, text])


def label(sql: Any, wallet: int) -> str:
    sql.execute("SELECT text FROM labels WHERE wallet = %s", [wallet])
    return str(sql.fetchone()[0]) if sql.rowcount else ""


class Handler(BaseHTTPRequestHandler):
    """Each client's connection has its own connection to the database."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    database: Any = None

    def route(self, body: Any) -> tuple[int, dict[str, Any]]:
        if self.database is None or self.database.closed:
            self.database = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2,
                                             tcp_user_timeout=3000)
            self.database.autocommit = True
        sql, request = self.database.cursor(), f"{self.command} {self.path}"
        if found := re.fullmatch(r"POST /wallets/(\d+)/topups", request):
            top_up(sql, int(found[1]), int(body["amount"]), self.headers["Idempotency-Key"])
            return 201, {}
        if found := re.fullmatch(r"GET /wallets/(\d+)", request):
            return 200, {"balance": balance(sql, int(found[1]))}
        if found := re.fullmatch(r"PUT /wallets/(\d+)/label", request):
            set_label(sql, int(found[1]), str(body["text"]))
            return 200, {}
        if found := re.fullmatch(r"GET /wallets/(\d+)/label", request):
            return 200, {"text": label(sql, int(found[1]))}
        if request == "GET /health":
            sql.execute("SELECT")
            return 200, {}
        return 404, {"error": "no such path"}

    def do_GET(self) -> None:
        try:
            text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, body = self.route(json.loads(text or "{}"))
        except (ValueError, KeyError, TypeError):
            status, body = 400, {"error": "malformed request"}
        except psycopg2.Error:
            status, body = 503, {"error": "the database is unavailable"}
        data = json.dumps(body).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_PUT = do_GET

    def handle(self) -> None:
        with suppress(OSError):  # The client is gone.
            super().handle()


ThreadingTCPServer.allow_reuse_address = ThreadingTCPServer.daemon_threads = True
ThreadingTCPServer.request_queue_size = 128
ThreadingTCPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
