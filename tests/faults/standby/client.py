# SPDX-License-Identifier: Apache-2.0
"""Passes each request to the server, which speaks the client protocol."""

import json
import socket
import sys


def attempt(request: dict) -> dict:
    outcome = "fail"
    try:
        address = request["host"], request["port"]
        with socket.create_connection(address, request["timeout_ms"] / 1000) as server:
            outcome = "unknown"
            server.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(server.makefile("rb").readline())
    except (OSError, ValueError):
        return {"outcome": outcome, "error": "refused" if outcome == "fail" else "timeout"}


sys.stdin.readline()
print('{"protocol": 1}', flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
