# SPDX-License-Identifier: Apache-2.0
"""A durable queue. With BUG set, jobs of one account overlap after the first restart."""
import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PATH = sys.argv[1] + "/jobs"
BROKEN = bool(os.environ["BUG"]) and os.path.exists(PATH)
lock = threading.Lock()
running: set[str] = set()
log = open(PATH, "a+")
log.seek(0)
jobs: dict[str, dict[str, object]] = dict(map(json.loads, log))


def save(name: str, job: dict[str, object]) -> None:
    print(json.dumps([name, job]), file=log, flush=True)
    jobs[name] = job


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        name = self.path[1:]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            if body and name not in jobs:
                save(name, json.loads(body) | {"state": "pending"})
            job = jobs.get(name)
        self.send_response(200 if job else 404)
        self.end_headers()
        self.wfile.write(json.dumps(job).encode())

    do_PUT = do_GET

    def log_message(self, *_: object) -> None:
        pass


def take() -> str | None:
    with lock:
        busy = [] if BROKEN else [jobs[name]["account"] for name in running]
        for name, job in jobs.items():
            if job["state"] == "pending" and name not in running and job["account"] not in busy:
                running.add(name)
                return name
    return None


def work() -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    while True:
        if (name := take()) is None:
            time.sleep(0.03)
            continue
        call, state = {"job": int(name), "account": jobs[name]["account"]}, "done"
        try:
            opener.open(os.environ["PROVIDER"] + "/charges", json.dumps(call).encode(), 60).read()
        except OSError:
            state = "pending"
            time.sleep(0.2)
        with lock:
            save(name, jobs[name] | {"state": state})
            running.discard(name)


for _ in range(4):
    threading.Thread(target=work, daemon=True).start()
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
