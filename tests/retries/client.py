# SPDX-License-Identifier: Apache-2.0
"""A client program for every workload of service.py."""
import json
import socket
import sys
from typing import Any

greeting = json.loads(sys.stdin.readline())


def attempt(asked: dict[str, Any]) -> dict[str, Any]:
    body = json.dumps(asked["args"])
    try:
        link = socket.create_connection((asked["host"], asked["port"]), 0.5)
    except OSError:
        return {"outcome": "fail", "error": "no_connection"}
    try:
        with link:
            link.settimeout(asked["timeout_ms"] / 1000)
            link.sendall(f"POST /{greeting['capability']}/{asked['function']} HTTP/1.0\r\n"
                         f"Idempotency-Key: {asked.get('operation', '')}\r\n"
                         f"Client: {greeting['client']}\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
            head, text = link.makefile("rb").read().split(b"\r\n\r\n")
        result = json.loads(text)
    except (OSError, ValueError):
        return {"outcome": "unknown", "error": "no_response"}
    if head.split()[1] != b"200":
        return {"outcome": "unknown", "error": "http_" + head.split()[1].decode()}
    if "refused" in result:
        return {"outcome": "fail", "error": "insufficient_funds", "again": False}
    return {"outcome": "ok", "result": result}


print(json.dumps({"protocol": 1}), flush=True)
for request in map(json.loads, sys.stdin):
    print(json.dumps({"id": request["id"], **attempt(request)}), flush=True)
