# SPDX-License-Identifier: Apache-2.0
"""Passes each request on, and ends if one goes to the wrong role."""

import json
import sys

sys.dont_write_bytecode = True
from server import ask  # noqa: E402

nodes = {node["node"]: node for node in json.loads(sys.stdin.readline())["nodes"]}
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    node = nodes[request["node"]]
    assert node["role"] == request["role"] and node["ports"] == [request["port"]]
    assert request["role"] == ("store" if request["function"] == "status" else "gateway")
    response = ask(f"{request['host']}:{request['port']}", request)
    print(json.dumps({"id": request["id"], **response}), flush=True)
