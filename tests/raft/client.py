# SPDX-License-Identifier: Apache-2.0
"""Ordeal's client for server.py: one request for each line, on a new connection."""

import json
import socket
import sys


def attempt(question: dict) -> dict:
    try:
        server = socket.create_connection((question["host"], question["port"]),
                                          question["timeout_ms"] / 1000)
    except OSError:
        return {"outcome": "fail", "error": "no_connection"}
    args = {name: value for name, value in question["args"].items()
            if name in ("key", "value", "expected")}
    if question["function"] in ("get", "put", "append"):
        args["key"] = f"text-{args['key']}"  # apart from the registers
    try:
        with server:
            server.sendall(json.dumps({"function": question["function"], **args}).encode() + b"\n")
            reply = server.makefile("rb").readline()
        if not reply:
            return {"outcome": "unknown", "error": "connection_closed"}
        answer = json.loads(reply)
    except (OSError, ValueError) as error:
        return {"outcome": "unknown", "error": type(error).__name__}
    if "result" in answer:
        return {"outcome": "ok", **answer}  # the result, and the position of a write
    if "error" in answer:
        return {"outcome": "fail", "error": answer["error"]}
    return {"outcome": "unknown", "error": answer["unknown"]}


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
