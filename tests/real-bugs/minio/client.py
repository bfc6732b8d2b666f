# SPDX-License-Identifier: Apache-2.0
"""Ordeal's client for MinIO: S3 over a public bucket.

register: GET, PUT, DELETE, and PUT with If-Match.
set: one object for each element, and a listing.

This release ignores If-Match on an absent key. With the argument `existing-only`, and without
deletes, a client sends it only for keys that it has seen to exist.
"""

import hashlib
import http.client
import json
import re
import select
import sys
from typing import NamedTuple

EXISTING_ONLY = "existing-only" in sys.argv
REFUSALS = ("XMinioServerNotInitialized", "AccessDenied")

links: dict[str, http.client.HTTPConnection] = {}
existing: set[int] = set()


class Request(NamedTuple):
    method: str
    path: str
    body: bytes | None
    headers: dict[str, str]

    def describe(self) -> str:
        headers = [f"{name}: {value}" for name, value in self.headers.items()]
        return " ".join([self.method, self.path, *headers])


def condition(expected: int | None) -> dict[str, str]:
    if expected is None:
        return {"If-None-Match": "*"}
    return {"If-Match": '"%s"' % hashlib.md5(b"%d" % expected).hexdigest()}


def plan(capability: str, function: str, args: dict) -> Request:
    if function == "status":
        return Request("GET", "/minio/health/ready", None, {})
    if function == "add":
        return Request("PUT", "/bucket/s%d/%d" % (args["key"], args["value"]), b"x", {})
    if function == "read" and capability == "set":
        return Request("GET", "/bucket?list-type=2&prefix=s%d/" % args["key"], None, {})
    path = "/bucket/k%d" % args["key"]
    if function == "read":
        return Request("GET", path, None, {})
    if function == "delete":
        return Request("DELETE", path, None, {})
    headers = condition(args["expected"]) if function == "cas" else {}
    return Request("PUT", path, b"%d" % args["value"], headers)


def connect(host: str, port: int, timeout_s: float) -> http.client.HTTPConnection:
    link = links.setdefault(host, http.client.HTTPConnection(host, port))
    if link.sock and select.select([link.sock], [], [], 0)[0]:  # closed while we were idle
        link.close()
    if not link.sock:
        link.timeout = timeout_s
        link.connect()
    return link


def health(response: http.client.HTTPResponse) -> dict:
    if response.status == 200 and response.getheader("X-Minio-Server-Status") != "offline":
        return {"outcome": "ok", "result": {}}
    return {"outcome": "fail", "error": "offline"}


def error_code(status: int, text: str) -> str:
    found = re.search("<Code>(.*?)</Code>", text)
    return found[1] if found else f"http_{status}"


def set_result(status: int, text: str) -> dict | None:
    if status == 200 and "<IsTruncated>false" in text:
        return {"value": [int(name) for name in re.findall(r"<Key>s\d+/(\d+)</Key>", text)]}
    return None


def register_result(status: int, text: str) -> dict | None:
    if status == 200:
        return {"value": int(text)}
    return {"value": None} if error_code(status, text) == "NoSuchKey" else None


def write_result(function: str, status: int, text: str) -> dict | None:
    if status in (200, 204):
        return {"code": "ok"} if function == "cas" else {}
    if function == "cas" and error_code(status, text) in ("PreconditionFailed", "NoSuchKey"):
        return {"code": "value_mismatch"}
    return None


def outcome_of(capability: str, function: str, status: int, text: str) -> dict:
    if function != "read":
        result = write_result(function, status, text)
    elif capability == "set":
        result = set_result(status, text)
    else:
        result = register_result(status, text)
    if result is not None:
        return {"outcome": "ok", "result": result}
    code = error_code(status, text)
    certain = function == "read" or code in REFUSALS
    return {"outcome": "fail" if certain else "unknown", "error": code}


def attempt(capability: str, question: dict) -> dict:
    function = question["function"]
    args = question["args"]
    timeout_s = question["timeout_ms"] / 1000
    if function == "cas" and EXISTING_ONLY and args["key"] not in existing:
        return {"outcome": "fail", "error": "may_be_absent", "again": False}
    request = plan(capability, function, args)
    try:
        link = connect(question["host"], question["port"], timeout_s)
    except OSError as error:
        return {"outcome": "fail", "error": type(error).__name__}
    try:
        link.sock.settimeout(timeout_s)
        link.request(request.method, request.path, request.body, request.headers)
        response = link.getresponse()
        text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        link.close()
        return {"outcome": "unknown", "error": type(error).__name__, "request": request.describe()}
    if function == "status":
        return health(response)
    if response.status == 200:
        existing.add(args["key"])
    outcome = outcome_of(capability, function, response.status, text)
    return {**outcome, "request": request.describe()}


def main() -> None:
    capability = json.loads(sys.stdin.readline()).get("capability")
    print('{"protocol":1}', flush=True)
    for line in sys.stdin:
        question = json.loads(line)
        print(json.dumps({"id": question["id"], **attempt(capability, question)}), flush=True)


if __name__ == "__main__":
    main()
