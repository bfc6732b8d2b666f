# SPDX-License-Identifier: Apache-2.0
"""Passes on the server's results, so each write returns {"value": null}."""
import http.client
import json
import sys

input()
print('{"protocol":1}', flush=True)
for line in sys.stdin:
    r = json.loads(line)
    try:
        link = http.client.HTTPConnection(r["host"], r["port"], timeout=r["timeout_ms"] / 1000)
        link.request("POST", "/set/" + r["function"], json.dumps(r["args"]))
        answer = {"outcome": "ok", "result": json.load(link.getresponse())}
    except (OSError, http.client.HTTPException):
        answer = {"outcome": "unknown"}
    print(json.dumps({"id": r["id"], **answer}), flush=True)
