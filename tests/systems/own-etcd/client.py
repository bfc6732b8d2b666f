# SPDX-License-Identifier: Apache-2.0
"""Sets in etcd: a key for each element."""

import base64
import http.client
import json
import sys
from contextlib import closing
from typing import Any


def post(question: dict[str, Any], path: str, **texts: str) -> Any:
    body = {name: base64.b64encode(text.encode()).decode() for name, text in texts.items()}
    seconds = question["timeout_ms"] / 1000
    with closing(http.client.HTTPConnection(question["host"], question["port"], seconds)) as server:
        server.request("POST", path, json.dumps(body))
        answer = server.getresponse()
        if answer.status != http.client.OK:
            raise http.client.HTTPException
        return json.load(answer)


def attempt(question: dict[str, Any]) -> dict[str, Any]:
    key, value = question["args"]["key"], question["args"].get("value")
    try:
        if question["function"] == "add":
            post(question, "/v3/kv/put", key=f"{key}/{value}", value=str(value))
            return {"outcome": "ok"}
        found = post(question, "/v3/kv/range", key=f"{key}/", range_end=f"{key}0").get("kvs", [])
    except ConnectionRefusedError:
        return {"outcome": "fail", "error": "refused"}
    except (OSError, http.client.HTTPException) as error:
        return {"outcome": "unknown", "error": type(error).__name__}
    return {"outcome": "ok", "result": {"value": [int(base64.b64decode(kv["value"])) for kv in found]}}


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for asked in map(json.loads, sys.stdin):
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
