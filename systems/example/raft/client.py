# SPDX-License-Identifier: Apache-2.0
"""Ordeal's client: each input line is one attempt, each output line its outcome."""

import json
import socket
import sys
from typing import Any


def attempt(request: dict[str, Any]) -> dict[str, Any]:
    """Sends at most one request. Returns 'fail' only if it certainly had no effect."""
    try:
        server = socket.create_connection((request["host"], request["port"]),
                                          request["timeout_ms"] / 1000)
    except OSError:  # nothing was sent
        return {"outcome": "fail", "error": "no_connection"}
    args = {name: value for name, value in request["args"].items()
            if name in ("key", "value", "expected")}
    try:
        with server:
            server.sendall(json.dumps({"function": request["function"], **args}).encode() + b"\n")
            line = server.makefile("rb").readline()
    except OSError as error:  # it may have taken effect, or may yet
        return {"outcome": "unknown", "error": type(error).__name__}
    if not line.endswith(b"\n"):
        return {"outcome": "unknown", "error": "closed"}
    response = json.loads(line)
    if "result" in response:
        return {"outcome": "ok", "result": response["result"]}
    if response["error"] == "not_leader":  # refused before it reached the log
        redirect = {"redirect": response["leader"]} if response["leader"] else {}
        return {"outcome": "fail", "error": "not_leader", **redirect}
    return {"outcome": "unknown", "error": response["error"]}


sys.stdin.readline()  # this client's number, and the nodes
print(json.dumps({"protocol": 1}), flush=True)
for text in sys.stdin:
    asked = json.loads(text)
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
