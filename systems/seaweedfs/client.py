# SPDX-License-Identifier: Apache-2.0
"""A client of SeaweedFS's filer: a register is a file, and a set is a directory."""

import http.client
import json
import sys
from typing import Any

Message = dict[str, Any]


class NotSent(Exception):
    """No connection opened."""


class UnexpectedStatus(Exception):
    """The response has this HTTP status."""


def send(request: Message, method: str, path: str, body: str | None = None) -> bytes | None:
    """Returns the body of the response, or None if a GET found nothing."""
    connection = http.client.HTTPConnection(
        request["host"], request["port"], timeout=request["timeout_ms"] / 1000)
    try:
        connection.connect()
    except OSError as error:
        raise NotSent(type(error).__name__) from error
    try:
        connection.request(method, path, body, {"Accept": "application/json"})
        response = connection.getresponse()
        data = response.read()
    finally:
        connection.close()
    if response.status == 404 and method == "GET":
        return None
    if response.status not in (200, 201, 204):
        raise UnexpectedStatus(f"http_{response.status}")
    return data


def status(request: Message) -> Message:
    if request["role"] != "master":
        send(request, "HEAD", "/healthz")
        return {"outcome": "ok"}
    cluster = json.loads(send(request, "GET", "/cluster/status") or "{}")
    if not cluster.get("Leader"):
        return {"outcome": "fail", "error": "no_leader"}
    return {"outcome": "ok", "result": {"role": "primary" if cluster.get("IsLeader") else "backup"}}


def execute(request: Message) -> Message:
    function, args = request["function"], request["args"]
    path = f"/{capability}/{args['key']}"
    if function == "write":
        send(request, "PUT", path, str(args["value"]))
    elif function == "delete":
        send(request, "DELETE", path)
    elif function == "add":
        send(request, "PUT", f"{path}/{args['value']}", str(args["value"]))
    elif capability == "register":
        data = send(request, "GET", path)
        return {"value": None if data is None else data.decode()}
    else:
        listing = json.loads(send(request, "GET", f"{path}/?limit=100000") or "{}")
        return {"value": [e["FullPath"].rsplit("/", 1)[1] for e in listing.get("Entries") or []]}
    return {}


def attempt(request: Message) -> Message:
    if request["function"] == "cas":
        return {"outcome": "fail", "error": "unsupported", "again": False}
    outcome = "fail" if request["function"] == "read" else "unknown"
    try:
        if request["function"] == "status":
            return status(request)
        return {"outcome": "ok", "result": execute(request)}
    except NotSent as error:
        return {"outcome": "fail", "error": str(error)}
    except UnexpectedStatus as error:
        return {"outcome": outcome, "error": str(error)}
    except (OSError, http.client.HTTPException, ValueError) as error:
        return {"outcome": outcome, "error": type(error).__name__}


capability = json.loads(sys.stdin.readline()).get("capability")
print(json.dumps({"protocol": 1}), flush=True)
for line in map(json.loads, sys.stdin):
    print(json.dumps({"id": line["id"], **attempt(line)}), flush=True)
