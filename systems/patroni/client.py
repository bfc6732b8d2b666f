# SPDX-License-Identifier: Apache-2.0
"""A client of PostgreSQL: each attempt is one serializable transaction.

Connections are kept.  Nothing happened before COMMIT, which is sent once.
"""

import json
import select
import sys
import time
from collections.abc import Callable
from typing import Any

import psycopg2
import psycopg2.extensions

# By these COMMIT says that the transaction was rolled back: serialization
# failure, deadlock, a constraint that was violated.
ROLLED_BACK = ("40001", "40P01", "23")

# The log's files are named after the timeline, which each new primary begins.
BEGIN = """BEGIN ISOLATION LEVEL SERIALIZABLE;
    SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)"""

# Under synchronous replication, a transaction that wrote nothing adds a WAL record, so that it
# waits for the standby, too. Otherwise a deposed primary would serve stale reads.
COMMIT = """SELECT pg_logical_emit_message(true, '', '')
    WHERE txid_current_if_assigned() IS NULL AND current_setting('synchronous_standby_names') <> '';
    COMMIT"""

PUT = "INSERT INTO registers VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = excluded.v"
APPEND = "INSERT INTO lists VALUES (%s, ARRAY[%s::bigint]) ON CONFLICT (k) DO UPDATE SET v = lists.v || excluded.v"
PUT_CELL = "INSERT INTO cells VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = excluded.v"
PAY_IN = "INSERT INTO accounts VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = accounts.v + excluded.v"
TAKE_OUT = """DELETE FROM queues WHERE id = (
    SELECT id FROM queues WHERE k = %s ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING v"""

Args = dict[str, Any]
Ask = Callable[..., list[Any]]


class Refused(Exception):
    """The transaction is not to be committed."""


def write(ask: Ask, args: Args) -> Args:
    ask(PUT, args["key"], args["value"])
    return {}


def delete(ask: Ask, args: Args) -> Args:
    ask("DELETE FROM registers WHERE k = %s", args["key"])
    return {}


def cas(ask: Ask, args: Args) -> Args:
    found = ask("SELECT v FROM registers WHERE k = %s", args["key"])
    if found != [args["expected"]]:
        return {"code": "value_mismatch", "value": found[0] if found else None}
    ask(PUT, args["key"], args["value"])
    return {"code": "ok"}


def txn(ask: Ask, args: Args) -> Args:
    done = []
    for action, key, number in args["value"]:
        if action == "append":
            ask(APPEND, key, number)
            done.append([action, key, number])
        else:
            done.append([action, key, (ask("SELECT v FROM lists WHERE k = %s", key) or [[]])[0]])
    return {"value": done}


def rw_txn(ask: Ask, args: Args) -> Args:
    done = []
    for action, key, number in args["value"]:
        found = ask(PUT_CELL, key, number) if action == "w" else ask("SELECT v FROM cells WHERE k = %s", key)
        done.append([action, key, found[0] if found else number])
    return {"value": done}


def transfer(ask: Ask, args: Args) -> Args:
    if args["from"] is not None:
        balance = ask("SELECT v FROM accounts WHERE k = %s", args["from"])
        if not balance or balance[0] < args["amount"]:
            raise Refused("insufficient_funds")
        ask("UPDATE accounts SET v = v - %s WHERE k = %s", args["amount"], args["from"])
    ask(PAY_IN, args["to"], args["amount"])
    return {}


def add(ask: Ask, args: Args) -> Args:
    ask("INSERT INTO sets VALUES (%s, %s)", args["key"], args["value"])
    return {}


def enqueue(ask: Ask, args: Args) -> Args:
    ask("INSERT INTO queues (k, v) VALUES (%s, %s)", args["key"], args["value"])
    return {}


def first(values: list[Any]) -> Args:
    return {"value": values[0] if values else None}


FUNCTIONS: dict[str, Callable[[Ask, Args], Args]] = {
    "register read": lambda ask, args: first(ask("SELECT v FROM registers WHERE k = %s", args["key"])),
    "register write": write,
    "register cas": cas,
    "register delete": delete,
    "append txn": txn,
    "rw txn": rw_txn,
    "bank transfer": transfer,
    "bank read": lambda ask, _: {"value": ask("SELECT ARRAY[k, v] FROM accounts")},
    "set add": add,
    "set read": lambda ask, args: {"value": ask("SELECT v FROM sets WHERE k = %s", args["key"])},
    "queue enqueue": enqueue,
    "queue dequeue": lambda ask, args: first(ask(TAKE_OUT, args["key"])),
    "queue drain": lambda ask, args: {"value": ask("DELETE FROM queues WHERE k = %s RETURNING v", args["key"])},
    "unique_ids generate": lambda ask, _: first(ask("SELECT nextval('ids')")),
}


class Session:
    """A connection to one node.

    One that did not answer in time is kept: the server may still wait for a
    standby, and would keep each connection that was given up.
    """

    def __init__(self, host: str, port: int) -> None:
        self.end = 0.0  # of the attempt's time
        self.connection = psycopg2.connect(
            host=host, port=port, user="client", dbname="t", sslmode="disable", gssencmode="disable",
            keepalives_idle=5, keepalives_interval=2, keepalives_count=3, async_=True)  # fmt: skip

    def wait(self) -> None:
        while (state := self.connection.poll()) != psycopg2.extensions.POLL_OK:
            files = [self.connection.fileno()]
            reads, writes = (files, []) if state == psycopg2.extensions.POLL_READ else ([], files)
            if select.select(reads, writes, [], max(0.0, self.end - time.monotonic())) == ([], [], []):
                raise TimeoutError

    def ask(self, text: str, *values: Any) -> list[Any]:
        """The first column of the answer."""
        with self.connection.cursor() as cursor:
            sent.append(cursor.mogrify(text, values).decode())
            cursor.execute(text, values)
            self.wait()
            return [row[0] for row in cursor.fetchall()] if cursor.description else []


sessions: dict[tuple[str, int], Session] = {}
sent: list[str] = []  # the statements of this attempt, which bug reports quote


def session_for(question: Args) -> Session:
    """One that has answered everything before."""
    where = (question["host"], question["port"])
    if where not in sessions:
        sessions[where] = Session(*where)
    session = sessions[where]
    session.end = time.monotonic() + question["timeout_ms"] / 1000
    session.wait()
    if session.connection.info.transaction_status != psycopg2.extensions.TRANSACTION_STATUS_IDLE:
        session.ask("ROLLBACK")
    session.connection.notices.clear()
    return session


def status(session: Session) -> Args:
    if session.ask("SELECT pg_is_in_recovery()") == [True]:
        return {"role": "backup"}
    timeline = session.ask("SELECT left(pg_walfile_name(pg_current_wal_insert_lsn()), 8)")[0]
    # Two standbys that are promoted in turn can choose the same timeline.
    return {"role": "primary", "term": int(timeline, 16), "term_unique": False}


def attempt(capability: str, question: Args) -> Args:
    committing = False
    try:
        session = session_for(question)
        if question["function"] == "status":
            return {"outcome": "ok", "result": status(session)}
        term = int(session.ask(BEGIN)[0], 16)
        result = FUNCTIONS[f"{capability} {question['function']}"](session.ask, question["args"])
        committing = True
        session.ask(COMMIT)
        if session.connection.notices:  # it no longer waited for the standby, and yet says that it is done
            return {"outcome": "unknown", "error": "not_replicated"}
        return {"outcome": "ok", "result": result, "term": term}
    except Refused as why:
        return {"outcome": "fail", "error": str(why), "again": False}
    except TimeoutError:
        return {"outcome": "unknown" if committing else "fail", "error": "timeout"}
    except psycopg2.Error as error:
        code = error.pgcode or "no_answer"
        if error.pgcode is None:  # the connection is gone
            sessions.pop((question["host"], question["port"]), None)
        sure = not committing or code.startswith(ROLLED_BACK)
        text = f": {error.diag.message_primary}" if error.pgcode else ""
        return {"outcome": "fail" if sure else "unknown", "error": f"error_{code}{text}"}


capability = json.loads(sys.stdin.readline())["capability"]
print(json.dumps({"protocol": 1}), flush=True)
for asked in map(json.loads, sys.stdin):
    sent.clear()
    answer = attempt(capability, asked)
    print(json.dumps({"id": asked["id"], **answer, "request": "; ".join(sent)}), flush=True)
