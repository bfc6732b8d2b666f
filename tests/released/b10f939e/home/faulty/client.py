# SPDX-License-Identifier: Apache-2.0
"""Sends each request as it is."""
import json
import socket
import sys


def attempt(asked, request):
    try:
        server = socket.create_connection((asked["host"], asked["port"]),
                                          asked["timeout_ms"] / 1000)
    except OSError:
        return {"outcome": "fail", "error": "no_connection"}
    try:
        with server:
            server.sendall(json.dumps(request).encode() + b"\n")
            return json.loads(server.makefile("rb").readline())
    except (OSError, ValueError):
        return {"outcome": "unknown", "error": "closed"}


capability = json.loads(sys.stdin.readline())["capability"]
print('{"protocol":1}', flush=True)
for asked in map(json.loads, sys.stdin):
    request = {"f": asked["function"], "capability": capability, **asked["args"]}
    print(json.dumps({"id": asked["id"], **attempt(asked, request)}), flush=True)
