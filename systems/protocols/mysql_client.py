# SPDX-License-Identifier: Apache-2.0
"""MySQL, MariaDB, and servers with their wire protocol. Nothing happens before COMMIT, which is
sent once."""

import socket
from typing import Any

import pymysql
import pymysql.constants.CLIENT

from attempt import Failed, Indeterminate, Message, Missing, is_idle
from sql import SqlClient

# At COMMIT only ER_LOCK_DEADLOCK, which is also Galera's failed certification, says that the
# transaction was rolled back. A lock wait timeout (1205) says so only of one statement.
DEFINITE = {1213}
NO_DATABASE, NO_TABLE, SYNTAX, NO_PRIVILEGE = 1049, 1146, 1064, 1227


def code_of(error: Exception) -> Any:
    return error.args[0] if error.args else 0


def replicates(channel: Message) -> bool:
    """A promotion may leave a channel that is stopped and reset. One that is only stopped, as by
    an error or a shutdown, still has a position in its source's log."""
    return bool(channel.get("Source_Log_File") or channel.get("Master_Log_File")) or any(
        state != "No" for name, state in channel.items() if name.endswith("_Running"))


class Protocol(SqlClient):
    COLUMNS = {"append": "k BIGINT PRIMARY KEY, v MEDIUMTEXT NOT NULL",
               "queue": "id BIGINT AUTO_INCREMENT PRIMARY KEY, k BIGINT, v BIGINT NOT NULL",
               "unique_ids": "id BIGINT AUTO_INCREMENT PRIMARY KEY"}
    TEXT = "MEDIUMTEXT"
    PUT = "REPLACE INTO {t} VALUES (%s, %s)"
    INCREMENT = "INSERT INTO {t} VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = v + VALUES(v)"
    APPEND = "INSERT INTO {t} VALUES (%s, %s) ON DUPLICATE KEY UPDATE v = CONCAT(v, VALUES(v))"

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.connections: dict[str, tuple[Any, Any]] = {}  # with sockets; kept after a success
        self.connection: Any = None
        self.columns: list[str] = []  # of the last statement's rows

    def connect(self) -> socket.socket:
        link = self.dial(self.request, secure=False)  # TLS begins after the server's greeting
        self.connection = pymysql.Connection(
            host=self.tls.name(self.request) if self.tls else self.request["host"],
            user=self.options["user"], password=self.options["password"].encode(),
            ssl=self.tls and self.tls.context, read_timeout=self.left(), write_timeout=self.left(),
            ssl_disabled=not self.tls,  # or PyMySQL 1.2 tries TLS without verification
            client_flag=pymysql.constants.CLIENT.FOUND_ROWS, defer_connect=True)
        try:
            self.connection.connect(link)
        except RuntimeError as error:  # MySQL's login without TLS uses RSA
            if "cryptography" not in str(error):
                raise
            raise Failed("the login needs python3-cryptography on this host") from error
        if self.tls and not self.connection.server_capabilities & pymysql.constants.CLIENT.SSL:
            raise Failed("tls: the server has none")
        return self.connection._sock

    def ask(self, text: str, *values: Any) -> list[Any]:
        self.connection._read_timeout = self.left()  # pymysql has no setter
        with self.connection.cursor() as cursor:
            self.sent.append(cursor.mogrify(text.replace("{t}", self.table), values))
            self.changed = cursor.execute(self.sent[-1])
            self.columns = [column[0] for column in cursor.description or ()]
            return list(cursor.fetchall())

    def append_to(self, key: int, number: int) -> None:
        if self.options["append"] == "atomic":
            self.ask(self.APPEND, key, f" {number}")
        else:
            self.ask(self.PUT, key, f"{self.value_of(key) or ''} {number}")

    def list_of(self, key: int) -> list[int]:
        return [int(word) for word in (self.value_of(key) or "").split()]

    def generate(self) -> int:
        self.ask("INSERT INTO {t} VALUES ()")
        return int(self.connection.insert_id())

    def is_backup(self, thorough: bool) -> bool:
        """A replica need not be read-only. MySQL 8.4 has only the first of the two statements."""
        if self.ask("SELECT @@read_only")[0][0] not in (0, "OFF"):
            return True
        for statement in ("SHOW REPLICA STATUS", "SHOW SLAVE STATUS") if thorough else ():
            try:
                return any(replicates(dict(zip(self.columns, row))) for row in self.ask(statement))
            except pymysql.MySQLError as error:
                if code_of(error) not in (SYNTAX, NO_PRIVILEGE):
                    raise
        return False

    def status(self) -> Message:
        if any(row[1] != "ON" for row in self.ask("SHOW STATUS LIKE 'wsrep_ready'")
               if self.ask("SELECT @@wsrep_on")[0][0]):
            raise Failed("not_ready")
        if not self.single_primary:
            return {"role": "member"}
        return {"role": "backup" if self.is_backup(True) else "primary"}

    def open_session(self) -> None:
        may_create = self.objects.may_create("database")
        try:
            self.connection.select_db(self.options["database"])
        except pymysql.MySQLError as error:
            if code_of(error) != NO_DATABASE or not may_create:
                raise
            name = self.options["database"].replace("`", "``").replace("%", "%%")
            self.ask(f"CREATE DATABASE IF NOT EXISTS `{name}`")
            self.connection.select_db(self.options["database"])
        self.objects.add("database")
        self.ask("SET autocommit = 0")  # pymysql trusts the greeting, which precedes init_connect
        self.ask(f"SET SESSION TRANSACTION ISOLATION LEVEL {self.level}")

    def begin(self, function: str, args: Message, new: bool) -> Message:
        if self.single_primary and self.is_backup(new):
            raise Failed("not_primary")
        if new:
            self.connection.rollback()
            self.open_session()
        may_create = self.select_table()
        try:
            result = self.run(function, args)
        except pymysql.MySQLError as error:
            if code_of(error) != NO_TABLE or not may_create:
                raise
            self.connection.rollback()  # DDL would commit
            self.create_table()
            result = self.run(function, args)
        self.objects.add(self.table)
        return result

    def attempt(self, function: str, args: Message) -> Message:
        node, committing = self.request["node"], False
        self.connection, link = self.connections.pop(node, (None, None))
        try:
            new = link is None or not is_idle(link)
            if new:
                link = self.connect()
            result = self.status() if function == "status" else self.begin(function, args, new)
            committing = True
            self.ask("COMMIT")
            self.connections[node] = self.connection, link
            return result
        except pymysql.MySQLError as error:
            text = f": {error.args[1]}" if code_of(error) and len(error.args) > 1 else ""
            definite = not committing or code_of(error) in DEFINITE
            name = f"error_{code_of(error)}{text}"
            if code_of(error) in (NO_DATABASE, NO_TABLE) and not committing:
                raise Missing(name) from error
            raise (Failed if definite else Indeterminate)(name) from error
        finally:
            if node not in self.connections and self.connection and self.connection.open:
                self.connection.close()
