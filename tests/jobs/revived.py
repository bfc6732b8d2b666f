# SPDX-License-Identifier: Apache-2.0
"""revived.py queue|worker DIRECTORY: a durable queue, and workers that poll it.

BUG names what the workers do wrong, once they have reached the queue.

refused  they hang for good after it has refused a connection
silent   they hang for good after a request to it has timed out
overlap  after their first restart, jobs of one account run side by side
slow     nothing; they back off for 3 s after an error
none     nothing
"""
import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

ROLE, PATH, BUG = sys.argv[1], sys.argv[2] + "/jobs", os.environ["BUG"]
RESTARTED = os.path.exists(PATH)
LEASE_S = 2
FATAL = {"refused": ConnectionRefusedError, "silent": TimeoutError}.get(BUG, ())
lock = threading.Lock()
hung, connected = threading.Event(), threading.Event()
leases: dict[str, float] = {}
log = open(PATH, "a+")
log.seek(0)
jobs: dict[str, dict[str, Any]] = dict(map(json.loads, log))
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def save(name: str, job: dict[str, Any]) -> None:
    print(json.dumps([name, job]), file=log, flush=True)
    os.fsync(log)
    jobs[name] = job


def take(any_account: bool) -> dict[str, Any]:
    pending = [name for name, job in jobs.items() if job["state"] == "pending"]
    leased = [name for name in pending if leases.get(name, 0) > time.monotonic()]
    busy = [] if any_account else [jobs[name]["account"] for name in leased]
    for name in pending:
        if name not in leased and jobs[name]["account"] not in busy:
            leases[name] = time.monotonic() + LEASE_S
            return {"job": int(name), "account": jobs[name]["account"]}
    return {}


def serve(name: str, body: Any) -> object:
    if name == "take":
        return take(body)
    if name == "done":
        save(str(body), jobs[str(body)] | {"state": "done"})
        return {}
    if body and name not in jobs:
        save(name, body | {"state": "pending"})
    return jobs.get(name)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with lock:
            reply = serve(self.path[1:], json.loads(body or "null"))
        self.send_response(404 if reply is None else 200)
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    do_PUT = do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


def post(url: str, body: object, timeout_s: float) -> bytes:
    with opener.open(url, json.dumps(body).encode(), timeout_s) as response:
        return bytes(response.read())


def work() -> None:
    queue = os.environ["QUEUE"]
    while not hung.is_set():
        try:
            call = json.loads(post(queue + "/take", BUG == "overlap" and RESTARTED, 1))
            connected.set()
            if call:
                post(os.environ["PROVIDER"] + "/charges", call, 60)
                post(queue + "/done", call["job"], 1)
            else:
                time.sleep(0.1)
        except Exception as error:
            if connected.is_set() and isinstance(getattr(error, "reason", error), FATAL):
                hung.set()
            time.sleep(3 if BUG == "slow" else 0.1)


os.fsync(os.open(sys.argv[2], os.O_RDONLY))
if ROLE == "queue":
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
for _ in range(3):
    threading.Thread(target=work, daemon=True).start()
threading.Event().wait()
