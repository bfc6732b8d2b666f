# SPDX-License-Identifier: Apache-2.0
"""A client of Galera: each attempt is one transaction.

An application's read-modify-write: a list is read, extended and written back whole.
"""

import json
import sys
from typing import Any

import pymysql

# At COMMIT these say that the transaction was rolled back: deadlock, record has
# changed, lock wait timeout.  All else leaves doubt there, also 1047 and 1180.
ROLLED_BACK = {1213, 1020, 1205}


class Cursor(pymysql.cursors.Cursor):  # type: ignore[misc]
    """Records each statement in SENT, which bug reports quote."""

    def execute(self, query: str, args: Any = None) -> Any:
        SENT.append(self.mogrify(query, args))
        return super().execute(SENT[-1])


def connect(question: dict[str, Any]) -> Any:
    seconds = question["timeout_ms"] / 1000
    return pymysql.connect(
        host=question["host"], port=question["port"], user="client", password="client",
        database="t", connect_timeout=seconds, read_timeout=seconds, write_timeout=seconds)


def whole_list(cursor: Any, key: int) -> str:
    cursor.execute("SELECT v FROM lists WHERE k = %s", (key,))
    row = cursor.fetchone()
    return row[0] if row else ""


def transaction(cursor: Any, operations: list[Any]) -> dict[str, Any]:
    done = []
    for action, key, number in operations:
        text = whole_list(cursor, key)
        if action == "append":
            cursor.execute(
                "REPLACE INTO lists VALUES (%s, %s)", (key, f"{text} {number}"))
            done.append([action, key, number])
        else:
            done.append([action, key, [int(word) for word in text.split()]])
    return {"value": done}


def rw_transaction(cursor: Any, operations: list[Any]) -> dict[str, Any]:
    done = []
    for action, key, number in operations:
        if action == "w":
            cursor.execute("REPLACE INTO cells VALUES (%s, %s)", (key, number))
            done.append([action, key, number])
        else:
            found = cursor.execute("SELECT v FROM cells WHERE k = %s", (key,))
            done.append([action, key, cursor.fetchone()[0] if found else None])
    return {"value": done}


def register(cursor: Any, function: str, args: dict[str, Any]) -> dict[str, Any]:
    if function == "write":
        cursor.execute("REPLACE INTO registers VALUES (%s, %s)", (args["key"], args["value"]))
        return {"code": "ok"}
    if function == "cas":
        changed = cursor.execute(
            "UPDATE registers SET v = %s WHERE k = %s AND v = %s", (args["value"], args["key"], args["expected"]))
        return {"code": "ok" if changed else "value_mismatch"}
    cursor.execute("SELECT v FROM registers WHERE k = %s", (args["key"],))
    row = cursor.fetchone()
    return {"value": row[0] if row else None}


def run(cursor: Any, function: str, args: dict[str, Any]) -> dict[str, Any]:
    if CAPABILITY == "rw":
        return rw_transaction(cursor, args["value"])
    if function == "txn":
        return transaction(cursor, args["value"])
    if CAPABILITY == "register":
        return register(cursor, function, args)
    if function == "add":
        cursor.execute("INSERT INTO sets VALUES (%s, %s)", (args["key"], args["value"]))
        return {}
    cursor.execute("SELECT v FROM sets WHERE k = %s", (args["key"],))
    return {"value": [row[0] for row in cursor.fetchall()]}


def status(cursor: Any) -> dict[str, Any]:
    cursor.execute("SHOW STATUS LIKE 'wsrep_ready'")
    if cursor.fetchone()[1] != "ON":
        return {"outcome": "fail", "error": "not_ready"}
    return {"outcome": "ok", "result": {"role": "member"}}


def attempt(question: dict[str, Any]) -> dict[str, Any]:
    committing = False
    connection = None
    try:
        connection = CONNECTIONS.pop(question["node"], None) or connect(question)
        with connection.cursor(Cursor) as cursor:
            if question["function"] == "status":
                return status(cursor)
            result = run(cursor, question["function"], question["args"])
            committing = True
            SENT.append("COMMIT")
            connection.commit()
            CONNECTIONS[question["node"]] = connection
            return {"outcome": "ok", "result": result}
    except pymysql.MySQLError as error:
        code = error.args[0] if error.args else 0
        sure = not committing or code in ROLLED_BACK
        text = f": {error.args[1]}" if code and len(error.args) > 1 else ""
        return {"outcome": "fail" if sure else "unknown", "error": f"error_{code}{text}"}
    finally:
        if connection is not None and connection not in CONNECTIONS.values():
            connection.close()


CONNECTIONS: dict[str, Any] = {}  # by node; kept only after a success
SENT: list[str] = []  # the statements of this attempt
CAPABILITY = json.loads(sys.stdin.readline())["capability"]
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    SENT.clear()
    answer = attempt(asked)
    print(json.dumps({"id": asked["id"], **answer, "request": "; ".join(SENT)}), flush=True)
