# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL, and servers with its wire protocol. Nothing happens before COMMIT, which is sent
once."""

import select
from contextlib import suppress
from typing import Any

import psycopg2
import psycopg2.extensions

from attempt import Failed, Indeterminate, Message, Missing
from sql import SqlClient

# At COMMIT these say that the transaction was rolled back (CommitTransaction in xact.c):
# serialization_failure, deadlock_detected, and the class of violated constraints. 40003,
# statement_completion_unknown, does not.
DEFINITE = ("40001", "40P01", "23")
# YugabyteDB also says 40001 of a transaction that it no longer knows, which may have committed.
FORGOTTEN = ("expired", "recently aborted")
UNDEFINED_TABLE = "42P01"

# WAL files are named after the timeline, which each new primary begins. A standby refuses this.
TIMELINE = "SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)"

# Under synchronous replication, a transaction that wrote nothing adds a WAL record, so that it
# waits for the standby, too. Otherwise a deposed primary would serve stale reads.
COMMIT = """SELECT pg_logical_emit_message(true, '', '')
    WHERE txid_current_if_assigned() IS NULL AND current_setting('synchronous_standby_names') <> '';
    COMMIT"""


def error_name(error: Any) -> str:
    if error.pgcode:
        return f"error_{error.pgcode}: {error.diag.message_primary}"
    # libpq has only a text for a refused login.
    for sign in ("FATAL:  ", "fe_sendauth: ", "SSL error: ", "failed: server certificate "):
        if sign in str(error):
            return "no_session: " + str(error).split(sign)[1].splitlines()[0]
    return "error_no_answer"


def is_rollback(error: Any) -> bool:
    if not (error.pgcode or "").startswith(DEFINITE):
        return False
    text = f"{error.diag.message_primary} {error.diag.message_detail}".lower()
    return not any(words in text for words in FORGOTTEN)


class Protocol(SqlClient):
    COLUMNS = {"append": "k BIGINT PRIMARY KEY, v BIGINT[] NOT NULL",
               "queue": "id BIGSERIAL PRIMARY KEY, k BIGINT NOT NULL, v BIGINT NOT NULL"}
    TEXT = "TEXT"
    UPSERT = "INSERT INTO {t} AS o VALUES (%s, {new}) ON CONFLICT (k) DO UPDATE SET v = "
    PUT = UPSERT.replace("{new}", "%s") + "excluded.v"
    INCREMENT = UPSERT.replace("{new}", "%s") + "o.v + excluded.v"
    APPEND = UPSERT.replace("{new}", "ARRAY[%s::bigint]") + "o.v || excluded.v"

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        # One whose commit has timed out is kept: the server may still wait for a standby, and
        # would keep each connection that was given up.
        self.connections: dict[str, Any] = {}
        self.connection: Any = None

    def connect(self) -> Any:
        options, request = self.options, self.request
        secure: Message = {"sslmode": "disable"}
        if self.tls:
            import ssl

            secure = {"sslmode": "verify-full", "host": self.tls.name(request),
                      "sslrootcert": self.tls.ca or ssl.get_default_verify_paths().cafile,
                      "sslcert": self.tls.cert, "sslkey": self.tls.key}
        return psycopg2.connect(
            hostaddr=request["host"], port=request["port"], user=options["user"],
            password=options["password"], dbname=options["database"], gssencmode="disable",
            keepalives_idle=5, keepalives_interval=2, keepalives_count=3, async_=True, **secure)

    def wait(self) -> None:
        while (state := self.connection.poll()) != psycopg2.extensions.POLL_OK:
            files = [self.connection.fileno()]
            reads, writes = (files, []) if state == psycopg2.extensions.POLL_READ else ([], files)
            if select.select(reads, writes, [], self.left()) == ([], [], []):
                raise TimeoutError

    def ask(self, text: str, *values: Any) -> list[Any]:
        with self.connection.cursor() as cursor:
            cursor.execute(text.replace("{t}", self.table), values)
            self.sent.append(cursor.query.decode())
            self.wait()
            self.changed = cursor.rowcount
            return list(cursor.fetchall()) if cursor.description else []

    def reach(self) -> None:
        """Selects the node's connection, once it has responded to everything before."""
        node = self.request["node"]
        self.connection = self.connections[node] = self.connections.get(node) or self.connect()
        self.wait()
        if self.connection.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
            self.ask("ROLLBACK")

    def schema(self) -> str:
        if self.capability == "unique_ids":
            return "CREATE SEQUENCE IF NOT EXISTS {t}"
        return super().schema()

    def append_to(self, key: int, number: int) -> None:
        self.ask(self.APPEND, key, number)

    def list_of(self, key: int) -> list[int]:
        return self.value_of(key) or []

    def generate(self) -> int:
        return int(self.ask("SELECT nextval('{t}')")[0][0])

    def status(self) -> Message:
        if not self.single_primary:
            self.ask("SELECT 1")
            return {}
        if self.ask("SELECT pg_is_in_recovery()")[0][0]:
            return {"role": "backup"}
        # Two standbys that are promoted in turn can choose the same timeline.
        return {"role": "primary", "term": int(self.ask(TIMELINE)[0][0], 16), "term_unique": False}

    def begin(self, function: str, args: Message) -> Message:
        # The server looks for deadlocks only after a second, and attempts would queue up.
        begin = f"BEGIN ISOLATION LEVEL {self.level}; SET LOCAL lock_timeout = '250ms'"
        if self.single_primary:
            self.facts["term"] = int(self.ask(f"{begin}; {TIMELINE}")[0][0], 16)
        else:
            self.ask(begin)
        return self.run(function, args)

    def attempt(self, function: str, args: Message) -> Message:
        begun = committing = False
        try:
            self.reach()
            begun = True
            if function == "status":
                return self.status()
            may_create = self.select_table()
            try:
                result = self.begin(function, args)
            except psycopg2.Error as error:
                if error.pgcode != UNDEFINED_TABLE or not may_create:
                    raise
                self.ask("ROLLBACK")
                self.create_table()
                result = self.begin(function, args)
            self.objects.add(self.table)
            self.connection.notices.clear()
            committing = True
            self.ask(COMMIT if self.single_primary else "COMMIT")
        except Failed:  # an idle transaction would keep its locks
            with suppress(TimeoutError, psycopg2.Error):
                self.ask("ROLLBACK")
            raise
        except TimeoutError:
            if begun and not committing:  # it would keep its locks
                self.connections.pop(self.request["node"]).close()
            raise (Indeterminate if committing else Failed)("timeout") from None
        except psycopg2.Error as error:
            if error.pgcode is None or self.connection.closed:
                self.connections.pop(self.request["node"], None)
            if error.pgcode == UNDEFINED_TABLE and not committing:
                raise Missing(error_name(error)) from error
            definite = not committing or is_rollback(error)
            raise (Failed if definite else Indeterminate)(error_name(error)) from error
        if self.connection.notices:  # its wait for the standby was cancelled
            raise Indeterminate("not_replicated")
        return result
