# SPDX-License-Identifier: Apache-2.0
"""The client program: each line is one attempt (docs/CLIENTS.md)."""

import json
import socket
import sys
from typing import Any


def attempt(asked: dict[str, Any]) -> dict[str, Any]:
    request = {"function": asked["function"], "args": asked["args"], "key": asked.get("operation")}
    try:
        api = socket.create_connection((asked["host"], asked["port"]), asked["timeout_ms"] / 1000)
    except OSError as error:  # nothing was sent
        return {"outcome": "fail", "error": type(error).__name__}
    try:
        with api:
            api.sendall(json.dumps(request).encode() + b"\n")
            return {"outcome": "ok", "result": json.loads(api.makefile("rb").readline())}
    except (OSError, ValueError) as error:
        return {"outcome": "unknown", "error": type(error).__name__}


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
