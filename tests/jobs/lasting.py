# SPDX-License-Identifier: Apache-2.0
"""A durable queue. BUG names what it does wrong.

overlap  after the first restart, jobs of one account run side by side
hang     the workers stop 4 s after each restart
none     nothing; like a lease that expires, a pause of 2 s makes it repeat the last job
"""
import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PATH = sys.argv[1] + "/jobs"
BUG = os.environ["BUG"] if os.path.exists(PATH) else "none"
BEGAN = time.monotonic()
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
        busy = [] if BUG == "overlap" else [jobs[name]["account"] for name in running]
        for name, job in jobs.items():
            if job["state"] == "pending" and name not in running and job["account"] not in busy:
                running.add(name)
                return name
    return None


def work() -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    while BUG != "hang" or time.monotonic() < BEGAN + 4:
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


def expire_leases() -> None:
    while True:
        before = time.monotonic()
        time.sleep(0.5)
        if time.monotonic() > before + 2:
            with lock:
                for name in [name for name, job in jobs.items() if job["state"] == "done"][-1:]:
                    save(name, jobs[name] | {"state": "pending"})


threading.Thread(target=expire_leases, daemon=True).start()
for _ in range(4):
    threading.Thread(target=work, daemon=True).start()
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
