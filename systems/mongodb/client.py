# SPDX-License-Identifier: Apache-2.0
"""A client of MongoDB: a register is a document, and so is each element of a set.

client.py [WRITE_CONCERN READ_CONCERN]
"""

import json
import sys
from collections.abc import Callable
from typing import Any

import pymongo
import pymongo.errors

WRITE_CONCERN, READ_CONCERN = sys.argv[1:] or ("majority", "linearizable")
# NotWritablePrimary, NotPrimaryNoSecondaryOk, NotPrimaryOrSecondary: refused before anything was done.
REFUSED = (10107, 13435, 13436)

Answer = dict[str, Any]
clients: dict[tuple[str, int, int], Any] = {}


def client_for(question: Answer) -> Any:
    """One for each node, which asks no other and sends nothing twice."""
    where = (question["host"], question["port"], question["timeout_ms"])
    if where not in clients:
        host, port, ms = where
        clients[where] = pymongo.MongoClient(
            host, port, directConnection=True, retryWrites=False, retryReads=False,
            w=int(WRITE_CONCERN) if WRITE_CONCERN.isdigit() else WRITE_CONCERN,
            connectTimeoutMS=ms, serverSelectionTimeoutMS=ms, socketTimeoutMS=ms)  # fmt: skip
    return clients[where]


def find(database: Any, collection: str, wanted: Answer) -> list[Answer]:
    """From the primary alone: on a direct connection pymongo would take a secondary's word."""
    answer = database.command(
        "find", collection, filter=wanted, batchSize=1_000_000, singleBatch=True,
        readConcern={"level": READ_CONCERN}, **{"$readPreference": {"mode": "primary"}})  # fmt: skip
    found: list[Answer] = answer["cursor"]["firstBatch"]
    return found


def read_register(database: Any, args: Answer) -> Answer:
    found = find(database, "registers", {"_id": args["key"]})
    return {"value": found[0]["v"] if found else None}


def position_of(reply: Answer) -> Answer:
    """The write's oplog entry. A write that changed nothing has none, and returns another's."""
    if "upserted" not in reply and not reply.get("nModified", reply["n"]):
        return {}
    term, stamp = reply["opTime"]["t"], reply["opTime"]["ts"]
    return {"position": [term, stamp.time << 32 | stamp.inc]}


def write(database: Any, args: Answer) -> Answer:
    done = database.registers.update_one({"_id": args["key"]}, {"$set": {"v": args["value"]}}, upsert=True)
    return position_of(done.raw_result)


class MismatchUnconfirmed(Exception):
    """A compare-and-set changed nothing, and is no evidence of the register's value."""


def cas(database: Any, args: Answer) -> Answer:
    """An update that matches nothing does not ask the majority, so a deposed primary can answer it."""
    wanted = {"_id": args["key"], "v": args["expected"]}
    done = database.registers.update_one(wanted, {"$set": {"v": args["value"]}})
    if done.matched_count:
        return {"code": "ok", **position_of(done.raw_result)}
    try:
        found = read_register(database, args)
    except pymongo.errors.PyMongoError as error:
        raise MismatchUnconfirmed(name_of(error)) from error
    if found["value"] == args["expected"]:
        raise MismatchUnconfirmed("conflict")
    return {"code": "value_mismatch", **found}


def add(database: Any, args: Answer) -> Answer:
    """As a command, because insert_one does not return the reply."""
    reply = database.command(
        "insert", "sets", documents=[{"_id": args["value"], "k": args["key"]}],
        writeConcern=database.write_concern.document)  # fmt: skip
    if error := reply.get("writeConcernError"):
        raise pymongo.errors.WriteConcernError(error["errmsg"], error["code"], error)
    for error in reply.get("writeErrors", []):
        raise pymongo.errors.WriteError(error["errmsg"], error["code"], error)
    return position_of(reply)


def read_set(database: Any, args: Answer) -> Answer:
    return {"value": [found["_id"] for found in find(database, "sets", {"k": args["key"]})]}


FUNCTIONS: dict[str, Callable[[Any, Answer], Answer]] = {
    "register read": read_register,
    "register write": write,
    "register cas": cas,
    "set add": add,
    "set read": read_set,
}


def term_of(hello: Answer) -> int:
    """The end of the election's id."""
    return int(str(hello["electionId"])[-8:], 16)


def status(hello: Answer) -> Answer:
    if "primary" not in hello:
        return {"outcome": "fail", "error": "no_primary"}
    if not hello["ismaster"]:
        return {"outcome": "ok", "result": {"role": "backup"}}
    return {"outcome": "ok", "result": {"role": "primary", "term": term_of(hello)}}


def code_of(error: Exception) -> Any:
    """pymongo's exception for a node that is not the primary has the code only in its details."""
    details = getattr(error, "details", None)
    return getattr(error, "code", None) or (details.get("code") if isinstance(details, dict) else None)


def name_of(error: Exception) -> str:
    code, details = code_of(error), getattr(error, "details", None)
    name = details.get("codeName") if isinstance(details, dict) else None
    return f"error_{code}" + (f": {name}" if name else "") if code else type(error).__name__


def attempt(capability: str, question: Answer) -> Answer:
    function = question["function"]
    client = client_for(question)
    try:
        hello = client.admin.command("ismaster")
    except pymongo.errors.PyMongoError as error:
        return {"outcome": "fail", "error": type(error).__name__}
    if function == "status":
        return status(hello)
    if not hello["ismaster"]:
        return {"outcome": "fail", "error": "not_primary"}
    try:
        result = FUNCTIONS[f"{capability} {function}"](client.t, question["args"])
        position = {"position": result.pop("position")} if "position" in result else {}
        return {"outcome": "ok", "result": result, "term": term_of(hello), **position}
    except MismatchUnconfirmed as why:
        return {"outcome": "fail", "error": f"mismatch_unconfirmed: {why}"}
    except pymongo.errors.PyMongoError as error:
        code = code_of(error)
        # A write concern error comes after the write.
        sure = function == "read" or (code in REFUSED and not isinstance(error, pymongo.errors.WriteConcernError))
        return {"outcome": "fail" if sure else "unknown", "error": name_of(error)}


asked_for = json.loads(sys.stdin.readline())["capability"]
print(json.dumps({"protocol": 1}), flush=True)
for asked in map(json.loads, sys.stdin):
    print(json.dumps({"id": asked["id"], **attempt(asked_for, asked)}), flush=True)
