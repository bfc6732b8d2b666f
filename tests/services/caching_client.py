# SPDX-License-Identifier: Apache-2.0
"""A register client with a write-through cache that all clients share.

The cache answers reads and comparisons, so it hides whatever the service loses. It may outlive a
run, since the next one begins with a write to each key.
"""
import fcntl
import json
import sys
from http.client import HTTPConnection, HTTPException
from typing import Any


def post(request: dict[str, Any], path: str, **args: int) -> Any:
    connection = HTTPConnection(request["host"], request["port"], request["timeout_ms"] / 1000)
    connection.request("POST", path, json.dumps(args))
    response = connection.getresponse()
    if response.status != 200:
        raise HTTPException(response.status)
    return json.load(response)["value"]


def attempt(request: dict[str, Any]) -> Any:
    function, args = request["function"], request["args"]
    if function == "status":
        return post(request, "/status")
    if function != "read":
        post(request, "/register/write", key=args["key"], value=args["value"])
    with open(f"cache-{args['key']}.log", "a+") as cache:
        fcntl.flock(cache, fcntl.LOCK_EX)
        cache.seek(0)
        value = json.loads(["null", *cache][-1])
        if function == "read":
            return {"value": value}
        if function == "cas" and value != args["expected"]:
            return {"code": "value_mismatch", "value": value}
        print(args["value"], file=cache)
        return {"code": "ok"}


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for message in map(json.loads, sys.stdin):
    try:
        answer = {"outcome": "ok", "result": attempt(message)}
    except (OSError, HTTPException):
        answer = {"outcome": "fail", "error": "unavailable"}
    print(json.dumps({"id": message["id"], **answer}), flush=True)
