#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""MongoDB's client: its outcomes for responses that a deposed primary gives, and its positions.

A scripted driver replaces pymongo's connection. The exceptions are pymongo's if it is installed.
"""
import importlib
import os
import sys
from typing import Any
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/systems/protocols")
try:
    from pymongo import errors
except ImportError:
    class PyMongoError(Exception):
        pass

    class NotPrimaryError(PyMongoError):
        def __init__(self, _message: str, details: Any) -> None:
            self.details = details

    class WriteError(PyMongoError):
        def __init__(self, _message: str, code: int, details: Any) -> None:
            self.code, self.details = code, details

    class WriteConcernError(WriteError):
        pass

    errors = mock.Mock(PyMongoError=PyMongoError, NotPrimaryError=NotPrimaryError,
                       WriteError=WriteError, WriteConcernError=WriteConcernError)

NotPrimary = getattr(errors, "NotPrimaryError", None) or errors.NotMasterError
OP_TIME = {"opTime": {"t": 3, "ts": mock.Mock(time=1, inc=2)}}
MATCHED = {"n": 1, "nModified": 1, **OP_TIME}
UNCHANGED = {"n": 1, "nModified": 0, **OP_TIME}
UPSERTED = {"n": 1, "nModified": 0, "upserted": [{"_id": 0}], **OP_TIME}
UNMATCHED = {"n": 0, "nModified": 0, **OP_TIME}
POSITION = [3, (1 << 32) + 2]


def respond(function: str, update: Any, reply: Any) -> Any:
    """Returns the client's response, if an update and a command end like this."""
    pymongo = mock.MagicMock(errors=errors)
    client = pymongo.MongoClient.return_value
    client.admin.command.return_value = {"ismaster": True, "electionId": "00000001"}
    database = client.__getitem__.return_value
    database.command.side_effect = [one for one in (update, reply) if one is not None]
    request = {"id": 1, "function": function, "args": {"key": 0, "expected": 1, "value": 2},
               "node": "n1", "host": "n1", "port": 1, "timeout_ms": 1}
    greeting = {"capability": "set" if function == "add" else "register"}
    options = {"user": "", "database": "t", "write_concern": "majority",
               "read_concern": "linearizable"}
    with mock.patch.dict(sys.modules, {"pymongo": pymongo, "pymongo.errors": errors,
                                       "bson": mock.Mock()}):
        module = importlib.import_module("mongodb_client")
        return module.Protocol(greeting, options).respond(request)


def cas(update: Any, found: Any = None) -> Any:
    """Returns the client's outcome and result for a compare-and-set from 1 to 2."""
    reply = found if isinstance(found, Exception) else {"cursor": {"firstBatch": [{"v": found}]}}
    answer = respond("cas", update, reply)
    return answer.get("result", answer["outcome"])


REFUSAL = {"code": 10107, "codeName": "NotWritablePrimary", "errmsg": ""}
POINTS = [
    ("a match", cas(MATCHED), {"code": "ok"}),
    ("a confirmed mismatch", cas(UNMATCHED, 5), {"code": "value_mismatch", "value": 5}),
    ("a stale mismatch", cas(UNMATCHED, 1), "fail"),
    ("a mismatch without a majority", cas(UNMATCHED, errors.PyMongoError()), "fail"),
    ("a refusal", cas(NotPrimary("", {"code": 10107})), "fail"),
    ("a step-down during the write", cas(NotPrimary("", {"code": 11602})), "unknown"),
    ("a write concern error", cas(errors.WriteConcernError("", 10107, {})), "unknown"),
    ("an update's position", respond("cas", MATCHED, None).get("position"), POSITION),
    ("an upsert's position", respond("write", UPSERTED, None).get("position"), POSITION),
    ("an insert's position", respond("add", None, {"n": 1, **OP_TIME}).get("position"), POSITION),
    ("no change, no position", respond("write", UNCHANGED, None).get("position"), None),
    ("an insert without a majority",
     respond("add", None, {"n": 1, "writeConcernError": REFUSAL, **OP_TIME}),
     {"id": 1, "outcome": "unknown", "error": "error_10107: NotWritablePrimary", "term": 1}),
    ("a refused insert", respond("add", None, {"n": 0, "writeErrors": [REFUSAL]})["outcome"],
     "fail"),
]
for number, (name, got, expected) in enumerate(POINTS, 1):
    print(f"{'ok' if got == expected else 'not ok'} {number} - {name}: {got}")
print(f"1..{len(POINTS)}")
sys.exit(any(got != expected for _, got, expected in POINTS))
