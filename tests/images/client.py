# SPDX-License-Identifier: Apache-2.0
"""A register client for etcd's JSON gateway."""

import base64
import http.client
import json
import sys
from typing import Any

Json = dict[str, Any]


def encode(value: object) -> str:
    return base64.b64encode(str(value).encode()).decode()


def request(function: str, args: Json) -> tuple[str, Json]:
    if function == "status":
        return "maintenance/status", {}
    key = {"key": encode(args["key"])}
    if function == "read":
        return "kv/range", key
    put = {**key, "value": encode(args["value"])}
    if function == "write":
        return "kv/put", put
    return "kv/txn", {"compare": [{**key, "target": "VALUE", "value": encode(args["expected"])}],
                      "success": [{"request_put": put}]}


def result(function: str, response: Json) -> Json:
    if function == "status":
        leads = response["leader"] == response["header"]["member_id"]
        return {"role": "primary" if leads else "backup"}
    if function == "read":
        found = response.get("kvs")
        return {"value": int(base64.b64decode(found[0]["value"])) if found else None}
    if function == "cas":
        return {"code": "ok" if response.get("succeeded") else "value_mismatch"}
    return {}


def attempt(asked: Json) -> Json:
    path, body = request(asked["function"], asked["args"])
    server = http.client.HTTPConnection(asked["host"], asked["port"], asked["timeout_ms"] / 1000)
    try:
        server.connect()
    except OSError:
        return {"outcome": "fail", "error": "no_connection"}
    try:
        server.request("POST", "/v3/" + path, json.dumps(body).encode())
        response = server.getresponse()
        if response.status != 200:
            return {"outcome": "unknown", "error": f"http_{response.status}"}
        return {"outcome": "ok", "result": result(asked["function"], json.load(response))}
    except (OSError, http.client.HTTPException, KeyError, ValueError) as error:
        return {"outcome": "unknown", "error": type(error).__name__}
    finally:
        server.close()


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    question = json.loads(line)
    print(json.dumps({"id": question["id"], **attempt(question)}), flush=True)
