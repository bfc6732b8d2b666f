# SPDX-License-Identifier: Apache-2.0
"""habits.py DATA WORD: a small durable HTTP service for the scripts beside it.

The word names its bug or its habit. With 'front', DATA is the address of its store.
"""
import http.client
import json
import os
import sys
import threading
import time
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

DATA, WORD = sys.argv[1:]
POOL_SIZE, PORT = 8 if WORD.startswith("small") else 300, 8080
TTL_S = {"fixed-ttl": 1.5, "short-ttl": 0.3, "short-locks": 1.3, "locks": 4}.get(WORD, float("inf"))
lock = threading.Lock()
data: dict[str, Any] = {}
requests: Counter[str] = Counter()


def put(name: str, value: Any) -> None:
    log.write(json.dumps([name, value]) + "\n")
    log.flush()
    data[name] = value


def serve_slots(method: str, name: str) -> tuple[int, Any]:
    requests[method] += 1
    if WORD.startswith("shaky") and method == "POST" and requests[method] in range(20, 80, 5):
        return 500, None
    if WORD == "often-shaky" and method == "POST" and requests[method] in range(20, 140, 2):
        return 500, None
    if method == "DELETE":
        if WORD == "small-leak" and name == "slots/3":
            return 200, None
        if WORD == "shaky-leak" and requests[method] % 40 == 0:
            return 200, None
        if not (WORD == "never-frees" and restarted):
            put(name, False)
        return 200, None
    free = (one for one in range(POOL_SIZE)
            if not data.get(f"slots/{one}") and f"slots/{one}" not in lost)
    if (slot := next(free, None)) is None:
        return 409, None
    put(f"slots/{slot}", True)
    return 200, slot


def serve_seats(method: str, name: str, asker: str) -> tuple[int, Any]:
    holder, until = data.get(name) or (None, 0)
    holder = holder if time.monotonic() < until else None
    if method == "POST" and holder is not None:
        return 409, None
    if method == "POST":
        put(name, [int(asker), time.monotonic() + TTL_S])
    elif method == "DELETE" and str(holder) == asker:
        put(name, None)
    return 200, holder if method == "GET" else None


def serve(method: str, kind: str, key: str = "", argument: str = "",
          *_: str) -> tuple[int, Any]:
    name = f"{kind}/{key}"
    if WORD == "relapses" and restarted and time.monotonic() > began + 6:
        return 500, None
    if kind == "status":
        return 200, {"primary": WORD == "one", "commit": 1, "digest": WORD}
    if kind == "tags" and method == "POST":  # reads show an element 200 ms later
        put(name, [*data.get(name, []), [int(argument), time.monotonic() + 0.2]])
    if kind == "tags":
        return 200, [tag for tag, due in data.get(name, []) if due <= time.monotonic()]
    if kind == "slots":
        return serve_slots(method, name)
    if kind == "seats":
        return serve_seats(method, name, argument)
    if kind == "counters" and method == "POST":  # it ignores Idempotency-Key
        put(name, data.get(name, 0) + int(argument))
    if kind == "jobs" and method == "PUT" and name not in data:
        put(name, "pending")
    return 200, data.get(name, 0)


def call(address: str, method: str, path: str, body: str = "") -> tuple[int, bytes]:
    link = http.client.HTTPConnection(address)
    link.request(method, path, body)
    response = link.getresponse()
    return response.status, response.read()


class Handler(BaseHTTPRequestHandler):
    def respond(self) -> None:
        if WORD == "front":
            try:
                status, body = call(f"{DATA}:{PORT}", self.command, self.path)
            except (OSError, http.client.HTTPException):
                os._exit(1)
        else:
            if WORD == "quits" and time.monotonic() > began + 2:
                os._exit(3)
            if WORD == "is-killed" and time.monotonic() > began + 2:
                os.kill(os.getpid(), 9)
            with lock:
                status, value = serve(self.command, *self.path.split("/")[1:])
            body = json.dumps({"value": value}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *_: Any) -> None:
        pass


def work() -> None:
    """Gives a job up at its first error."""
    while True:
        with lock:
            names = [name for name, state in data.items() if state == "pending"]
        for name in names:
            status, _ = call(os.environ["PROVIDER"], "POST", "/charges",
                             json.dumps({"job": int(name[5:])}))
            with lock:
                put(name, "done" if status == 200 else "failed")
        time.sleep(0.03)


if WORD != "front":
    restarted = os.path.exists(f"{DATA}/log")
    log = open(f"{DATA}/log", "a+")
    log.seek(0)
    data.update(one for one in map(json.loads, log)
                if not (WORD == "forgets-holds" and one[0].startswith("seats/")))
if WORD.startswith("starts-in-") and restarted:
    print("starting", flush=True)
    for _ in range(10 * int(WORD.split("-")[-1])):  # like work, these steps stop with the host
        time.sleep(0.1)
if WORD == "starts-after-stall" and restarted:
    before = time.monotonic()
    print("starting", flush=True)
    while (now := time.monotonic()) < before + 5:
        before = now
        time.sleep(0.1)
    time.sleep(2)
began = time.monotonic()
lost = set(data) if WORD == "loses-slots" else set()
if "PROVIDER" in os.environ:
    threading.Thread(target=work, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", PORT), Handler).serve_forever()
