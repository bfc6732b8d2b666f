# SPDX-License-Identifier: Apache-2.0
"""Unique ids over HTTP: a WSGI application, or a server of its own. HABIT says how it behaves."""
import logging
import os
import random
import signal
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

HABIT, BORN = os.environ["HABIT"], time.monotonic()
count = 0


def fork(seconds: float, keeps_sockets: bool) -> None:
    """The child's status is the result of its task, as for a compaction or a session."""
    if (child := os.fork()) == 0:
        if not keeps_sockets:
            os.closerange(3, 1024)
        time.sleep(seconds)
        os._exit(1)
    threading.Thread(target=os.waitpid, args=(child, 0), daemon=True).start()


def misbehave() -> None:
    if HABIT.startswith("exit-"):
        os._exit(int(HABIT[5:]))
    if HABIT.startswith("SIG"):
        os.kill(os.getpid(), signal.Signals[HABIT])


def next_id() -> bytes:
    global count
    count += 1
    if time.monotonic() > BORN + 2:
        misbehave()
    if HABIT == "correct" and count % 40 == 10:
        fork(0.8, keeps_sockets=True)
        fork(7, keeps_sockets=False)
        threading.Thread(target=subprocess.call, args=(["sh", "-c", "sleep 0.5; exit 1"],),
                         kwargs={"close_fds": False}, daemon=True).start()
    if HABIT == "correct" and count % 40 == 20:
        try:
            raise (RuntimeError("circuit breaker is open") if count == 20 else KeyError(count))
        except (RuntimeError, KeyError):
            logging.exception("Uncaught exception in a handler")
    return b'{"value": %d}' % random.SystemRandom().getrandbits(52)


def application(_: object, start_response: Callable[..., object]) -> list[bytes]:
    body = next_id()
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        body = next_id()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def audit() -> None:
    with open(os.devnull, "w") as file:
        pass
    file.write("rotated")


if sys.argv[1:] == ["consumer"]:  # it has no socket
    time.sleep(8)
    if HABIT == "consumer-killed":
        os.kill(os.getpid(), 9)
    sys.exit(0 if HABIT == "correct" else 4)
elif sys.argv[1:] == ["check"]:
    time.sleep(0.6)
    raise ConnectionRefusedError("not healthy")
elif __name__ == "__main__":
    if HABIT == "thread":
        threading.Thread(target=audit).start()
    try:
        {}[HABIT]
    except KeyError:
        if HABIT == "handles":
            traceback.print_exc()
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
