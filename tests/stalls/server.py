# SPDX-License-Identifier: Apache-2.0
"""Hands out unique ids, with a planted bug: a response's buffer is recycled after a grace period.

The period counts the rounds of another thread, so a pause of the whole process does not use it up.
With the argument 'fixed', the recycler skips buffers that are in use.
"""
import itertools
import os
import sys
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

GRACE_ROUNDS = 20


@dataclass
class Buffer:
    value: int
    age: int = 0
    in_use: bool = True


ids = itertools.count(time.monotonic_ns() // 1000)
buffers: list[Buffer] = []


def recycle() -> None:
    while True:
        time.sleep(0.01)
        for buffer in list(buffers):
            buffer.age += 1
            if buffer.age > GRACE_ROUNDS and not (buffer.in_use and sys.argv[1] == "fixed"):
                buffer.value = buffers[-1].value
                buffers.remove(buffer)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        buffer = Buffer(next(ids))
        buffers.append(buffer)
        with open(os.devnull, "w") as audit:
            audit.write(self.path)
        body = b'{"id": %d}' % buffer.value
        buffer.in_use = False
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


threading.Thread(target=recycle, daemon=True).start()
ThreadingHTTPServer(("", 7000), Handler).serve_forever()
