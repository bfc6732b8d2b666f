# SPDX-License-Identifier: Apache-2.0
"""A booking service: api.py PORT PRIMARY_URL STANDBY_URL BUG

    POST   /seats/7/bookings      books the seat for a customer, until the booking expires
    PUT    /seats/7/bookings/12   confirms the booking
    DELETE /seats/7/bookings/12   cancels it
    GET    /seats/7               returns the customer who has the seat

BUG switches on one of three bugs. Search for it below.
"""

import json
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler
from queue import Empty, SimpleQueue
from socketserver import ThreadingTCPServer
from threading import BoundedSemaphore
from typing import Any

import psycopg2

BUG = sys.argv[4]
BUGS = ("none", "late-key", "check-then-insert", "standby-reads")
CONNECTIONS_MAX = 12

Response = tuple[int, dict[str, Any]]


class Unavailable(Exception):
    """Nothing was committed."""


class Database:
    """A pool of connections to one server."""

    def __init__(self, url: str) -> None:
        self.dsn = (f"{url}?sslmode=disable&gssencmode=disable&connect_timeout=5"
                    "&tcp_user_timeout=5000&keepalives_idle=2&keepalives_interval=1")
        self.idle: SimpleQueue[Any] = SimpleQueue()
        self.permits = BoundedSemaphore(CONNECTIONS_MAX)

    def connect(self) -> Any:
        try:
            return self.idle.get_nowait()
        except Empty:
            return psycopg2.connect(self.dsn)

    @contextmanager
    def transaction(self) -> Iterator[Any]:
        """Yields a cursor. After psycopg2.Error, the transaction may have committed."""
        if not self.permits.acquire(timeout=1):
            raise Unavailable("no free connection")
        connection = None
        try:
            try:
                connection = self.connect()
                yield connection.cursor()
            except psycopg2.Error as error:
                raise Unavailable("the database is unavailable") from error
            connection.commit()
            self.idle.put(connection)
            connection = None
        finally:
            if connection is not None:
                connection.close()
            self.permits.release()


def customer_of(sql: Any, seat: int) -> int | None:
    sql.execute("SELECT customer FROM bookings WHERE seat = %s AND expires > clock_timestamp()",
                [seat])
    return int(sql.fetchone()[0]) if sql.rowcount else None


def execute(sql: Any, method: str, seat: int, booking: int, body: Any) -> Response:
    if BUG != "check-then-insert":  # Without the lock, two requests both find the seat free.
        sql.execute("SELECT pg_advisory_xact_lock(0, %s)", [seat])
    sql.execute("DELETE FROM bookings WHERE seat = %s AND expires <= clock_timestamp()", [seat])
    if method == "POST":
        sql.execute("SELECT FROM bookings WHERE seat = %s AND customer <> %s",
                    [seat, body["customer"]])
        if sql.rowcount:
            return 409, {"error": "another customer has the seat"}
        sql.execute("INSERT INTO bookings (seat, customer, expires) "
                    "VALUES (%s, %s, clock_timestamp() + %s * interval '1 ms') RETURNING id",
                    [seat, body["customer"], body["ttl_ms"]])
        return 201, {"booking": sql.fetchone()[0]}
    verb = ("DELETE FROM bookings" if method == "DELETE" else
            "UPDATE bookings SET expires = 'infinity'")
    sql.execute(verb + " WHERE seat = %s AND id = %s", [seat, booking])
    return (200, {}) if sql.rowcount else (404, {"error": "no such booking"})


def store_response(sql: Any, key: str, response: Response) -> None:
    sql.execute("INSERT INTO responses VALUES (%s, %s, %s) ON CONFLICT DO NOTHING",
                [key, response[0], json.dumps(response[1])])


def execute_once(key: str, method: str, seat: int, booking: int, body: Any) -> Response:
    with primary.transaction() as sql:
        sql.execute("SELECT pg_advisory_xact_lock(1, hashtext(%s))", [key])
        sql.execute("SELECT status, body FROM responses WHERE idempotency_key = %s", [key])
        response: Response = sql.fetchone()
        if response:
            return response
        response = execute(sql, method, seat, booking, body)
        if BUG != "late-key":
            store_response(sql, key, response)
    if BUG == "late-key":  # A retry before this second transaction finds no key.
        with suppress(Unavailable), primary.transaction() as sql:
            store_response(sql, key, response)
    return response


def serve(method: str, path: str, key: str | None, body: Any) -> Response:
    if path == "/health":
        with primary.transaction() as sql:
            sql.execute("SELECT")
        return 200, {}
    if not (found := re.fullmatch(r"/seats/(\d+)(?:/bookings(?:/(\d+))?)?", path)):
        return 400, {"error": "no such path"}
    if method == "GET":  # The standby lags behind the primary.
        with (standby if BUG == "standby-reads" else primary).transaction() as sql:
            return 200, {"customer": customer_of(sql, int(found[1]))}
    if key is None:
        return 400, {"error": "Idempotency-Key is missing"}
    return execute_once(key, method, int(found[1]), int(found[2] or 0), body)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(OSError):  # The client is gone.
            super().handle()

    def do_GET(self) -> None:
        text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            status, body = serve(self.command, self.path, self.headers["Idempotency-Key"],
                                 json.loads(text or "{}"))
        except (ValueError, KeyError):
            status, body = 400, {"error": "malformed request"}
        except Unavailable as error:
            status, body = 503, {"error": str(error)}
        except psycopg2.Error:
            status, body = 500, {"error": "connection lost during commit"}
        data = json.dumps(body).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_PUT = do_DELETE = do_GET


class Server(ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


if BUG not in BUGS:
    sys.exit(f"the bug must be one of {', '.join(BUGS)}")
primary, standby = Database(sys.argv[2]), Database(sys.argv[3])
Server(("", int(sys.argv[1])), Handler).serve_forever()
