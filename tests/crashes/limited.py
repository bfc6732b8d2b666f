# SPDX-License-Identifier: Apache-2.0
"""limited.py LOG stuck|strict counter|set: a store that answers 429 after its restart.

stuck: to each write of the first key that is written then.
strict: to all, until it has had a second without a request, and again after each 40 requests.
"""
import json
import os
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PATH, HABIT, WORKLOAD = sys.argv[1:]
RESTARTED = os.path.exists(PATH)
log, lock = open(PATH, "a+"), threading.Lock()
log.seek(0)
entries = [line.split() for line in log]
stuck: list[str] = []
asked, allowed = time.monotonic(), 0


def is_limited(key: str, writes: bool) -> bool:
    global asked, allowed
    if HABIT == "stuck":
        stuck.extend([key] if writes and not stuck else [])
        return writes and key in stuck
    allowed = 40 if time.monotonic() > asked + 1 else allowed - 1
    asked = time.monotonic()
    return allowed <= 0


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def respond(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        key, *added = self.path.split("/")[1:]
        with lock:
            limited = RESTARTED and is_limited(key, bool(added))
            if added and not limited:
                print(key, *added, file=log, flush=True)
                entries.append([key, *added])
            values = [int(value) for own, value in entries if own == key]
        body = json.dumps({"value": values if WORKLOAD == "set" else sum(values)}).encode()
        self.send_response(429 if limited else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = respond

    def log_message(self, *_: object) -> None:
        pass


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
