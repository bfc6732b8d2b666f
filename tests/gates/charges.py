# SPDX-License-Identifier: Apache-2.0
"""charges.py PORT LOG with-charge|after-commit: the payments example in one process.

The last argument says when it stores the idempotency key of a charge.
"""
import json
import os
import socketserver
import sys
from typing import Any

LOG = open(sys.argv[2], "a+", buffering=1)
LOG.seek(0)
RECORDS = [json.loads(line) for line in LOG]
KEYS = {record.get("key") for record in RECORDS}


def append(record: dict[str, Any]) -> None:
    LOG.write(json.dumps(record) + "\n")
    RECORDS.append(record)
    KEYS.add(record.get("key"))


def serve(function: str, args: dict[str, Any], key: str = "", **_: Any) -> dict[str, Any]:
    if function == "statement":
        return {"charges": [{"order": r["order"], "cents": r["cents"]}
                            for r in RECORDS if r.get("account") == args["account"]]}
    if key not in KEYS:
        append(args | {"key": key} if sys.argv[3] == "with-charge" else args)
        os.fsync(LOG.fileno())
        append({"key": key})
    return {}


class Handler(socketserver.StreamRequestHandler):
    timeout = 1

    def handle(self) -> None:
        try:
            response = serve(**json.loads(self.rfile.readline()))
            self.wfile.write(json.dumps(response).encode() + b"\n")
        except (OSError, ValueError):
            pass  # the client sees a closed connection


class Server(socketserver.TCPServer):
    allow_reuse_address = True
    request_queue_size = 256


if RECORDS and "key" not in RECORDS[-1]:
    print("the last charge has no key", flush=True)
Server(("", int(sys.argv[1])), Handler).serve_forever()
