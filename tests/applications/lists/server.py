# SPDX-License-Identifier: Apache-2.0
"""server.py HABIT FILE: durable lists whose responses do not always fit their description."""
import itertools
import json
import os
import sys
import threading
from collections import defaultdict
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

HABIT, PATH = sys.argv[1:]
RESTARTED = os.path.exists(PATH)
PAGE = 3
lock = threading.Lock()
counts: dict[str, Any] = defaultdict(itertools.count)
lists: dict[str, list[int]] = defaultdict(list)
journal = open(PATH, "a+", buffering=1)
journal.seek(0)
for name, number in map(str.split, journal):
    lists[name].append(int(number))


def sometimes(habit: str) -> bool:
    return HABIT == habit and next(counts[habit]) % 4 == 3


def add(path: str, value: int) -> tuple[int, Any]:
    if sometimes("drops-jobs"):
        return 202, {"job": "/jobs/gone"}
    if HABIT == "never-ends":
        return 202, {"job": "/jobs/running"}
    if sometimes("busy") or (RESTARTED and sometimes("busy-after-restart")):
        return 200, {"ok": False}
    if HABIT == "one-202" and next(counts[HABIT]) == 20:
        return 202, {}
    if not sometimes("loses"):
        print(path, value, file=journal)
        lists[path].append(value)
    return 202 if HABIT == "signs" else 200, {"state": "done"}


def read(items: list[int]) -> Any:
    if sometimes("blank") or (RESTARTED and sometimes("blank-after-restart")):
        return {}
    if HABIT == "shrinking-page":
        return {"items": [] if next(counts[HABIT]) == 12 else items[:1]}
    if HABIT == "signs":
        return {"items": items, "cursor": "c1", "errors": len(items) % 3}
    if HABIT == "signed-pages":
        return {"items": items[:PAGE], "has_more": len(items) > PAGE}
    return {"items": {"pages": items[:PAGE], "newest-page": items[-PAGE:],
                      "page-with-duplicate": (items[:1] + items)[:PAGE]}.get(HABIT, items)}


def serve(path: str, body: bytes) -> tuple[int, Any]:
    if path == "/lists":
        return 201, {"id": next(counts["ids"]), "kind": "list"}
    if path.startswith("/jobs/"):
        return (404, {}) if path == "/jobs/gone" else (200, {"state": "running"})
    return add(path, int(body)) if body else (200, read(lists[path]))


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            status, document = serve(self.path, body)
        text = json.dumps(document).encode()
        head = b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n" % (status, len(text))
        self.wfile.write(head + text)

    do_POST = do_GET


ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer(("", 8080), Handler).serve_forever()
