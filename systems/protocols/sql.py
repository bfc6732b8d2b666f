# SPDX-License-Identifier: Apache-2.0
"""The workloads of SQL databases. Each attempt is one transaction; values are always parameters."""

import re
from typing import Any

from attempt import BadOption, Client, Failed, Message

NUMBERS = "k BIGINT PRIMARY KEY, v BIGINT NOT NULL"
TABLES = {"register": "registers", "append": "lists", "rw": "cells", "bank": "accounts",
          "set": "sets", "queue": "queues", "counter": "counters", "unique_ids": "ids",
          "monotonic": "sequences", "long_fork": "forks"}


class SqlClient(Client):
    """A dialect implements ask() and the statements that differ. {t} is the workload's table."""

    COLUMNS: dict[str, str]  # by capability, where they are not NUMBERS
    TEXT: str  # the type of a padded value
    PUT: str  # key, value
    INCREMENT: str  # key, amount

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        if not re.fullmatch(r"([A-Za-z_][\w.]*)?", str(options["prefix"]), re.ASCII):
            raise BadOption("'prefix' must be letters, digits, _ and ., as in app.test_")
        self.table = options["prefix"] + TABLES.get(self.capability, "")
        self.level = options["isolation"].replace("-", " ").upper()
        self.single_primary = options["topology"] == "single-primary"
        self.changed = 0  # the rows that the last statement matched

    def ask(self, text: str, *values: Any) -> list[Any]:
        raise NotImplementedError

    def append_to(self, key: int, number: int) -> None:
        raise NotImplementedError

    def list_of(self, key: int) -> list[int]:
        raise NotImplementedError

    def generate(self) -> int:
        raise NotImplementedError

    def schema(self) -> str:
        if self.request.get("padded"):
            return f"CREATE TABLE IF NOT EXISTS {{t}} (k BIGINT PRIMARY KEY, v {self.TEXT})"
        columns = "k BIGINT, v BIGINT, PRIMARY KEY (k, v)" if self.capability == "set" else NUMBERS
        return f"CREATE TABLE IF NOT EXISTS {{t}} ({self.COLUMNS.get(self.capability, columns)})"

    def select_table(self) -> bool:
        """Selects the request's table, and returns whether it may be created."""
        if self.request.get("padded"):
            self.table = self.options["prefix"] + "texts"
        return self.objects.may_create(self.table)

    def create_table(self) -> None:
        self.ask(self.schema())
        self.objects.add(self.table)

    def value_of(self, key: int) -> Any:
        rows = self.ask("SELECT v FROM {t} WHERE k = %s", key)
        return rows[0][0] if rows else None

    def transaction(self, operations: list[Any]) -> Message:
        done = []
        for action, key, number in operations:
            if action == "append":
                self.append_to(key, number)
            elif action == "w":
                self.ask(self.PUT, key, number)
            else:
                number = self.list_of(key) if self.capability == "append" else self.value_of(key)
            done.append([action, key, number])
        return {"value": done}

    def transfer(self, source: int | None, target: int, amount: int) -> None:
        if source is not None:
            self.ask("UPDATE {t} SET v = v - %s WHERE k = %s AND v >= %s", amount, source, amount)
            if not self.changed:
                raise Failed("insufficient_funds", again=False)
        self.ask(self.INCREMENT, target, amount)

    def take(self, key: int, limit: str) -> list[int]:
        rows = self.ask(f"SELECT id, v FROM {{t}} WHERE k = %s ORDER BY id{limit} FOR UPDATE", key)
        if rows:
            self.ask("DELETE FROM {t} WHERE id IN %s", tuple(row[0] for row in rows))
        return [row[1] for row in rows]

    def change(self, function: str, args: Message) -> None:
        if function == "transfer":
            self.transfer(args["from"], args["to"], args["amount"])
        elif function == "delete":
            self.ask("DELETE FROM {t} WHERE k = %s", args["key"])
        elif function == "write":
            self.ask(self.PUT, args["key"], args["value"])
        elif self.capability == "counter":
            self.ask(self.INCREMENT, args["key"], args["value"])
        else:
            self.ask("INSERT INTO {t} (k, v) VALUES (%s, %s)", args["key"], args["value"])

    def run(self, function: str, args: Message) -> Message:
        """The statements between BEGIN and COMMIT."""
        if function == "txn":
            return self.transaction(args["value"])
        if function == "cas":
            self.ask("UPDATE {t} SET v = %s WHERE k = %s AND v = %s",
                     args["value"], args["key"], args["expected"])
            return {"code": "ok" if self.changed else "value_mismatch"}
        if function == "inc":
            self.ask(self.INCREMENT, args["counter"], 1)
            return {"value": [[args["counter"], self.value_of(args["counter"])]]}
        if function == "generate":
            return {"value": self.generate()}
        if function == "dequeue":
            return {"value": next(iter(self.take(args["key"], " LIMIT 1")), None)}
        if function == "drain":
            return {"value": self.take(args["key"], "")}
        if function != "read":
            self.change(function, args)
            return {}
        if "key" not in args:
            return {"value": self.ask("SELECT k, v FROM {t}")}
        if self.capability == "set":
            rows = self.ask("SELECT v FROM {t} WHERE k = %s", args["key"])
            return {"value": [row[0] for row in rows]}
        return {"value": self.value_of(args["key"])}
