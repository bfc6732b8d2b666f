#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""acked-before-logged.py SERVER IO-THREADS [KILLS]: does 'appendfsync always' lose writes?

It needs no Ordeal. Each connection increments its own key until the server gets SIGKILL. After a
restart, no key may be below its last reply. The exit status is 1 if one is.
"""
import contextlib
import random
import selectors
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

CLIENTS = 24
LOOKS = 100  # before each kill


def connect(directory: str) -> socket.socket:
    s = socket.socket(socket.AF_UNIX)
    s.connect(f"{directory}/socket")
    return s


def read(s: socket.socket, key: int) -> int:
    s.sendall(b"INCRBY %d 0\r\n" % key)
    return int(s.recv(100)[1:])


@contextlib.contextmanager
def server(directory: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([sys.argv[1], "--port", "0", "--unixsocket", f"{directory}/socket",
                           "--dir", directory, "--save", "", "--io-threads", sys.argv[2],
                           "--appendonly", "yes", "--appendfsync", "always"],
                          stdout=subprocess.DEVNULL) as process:
        try:
            for _ in range(1000):
                with contextlib.suppress(OSError, ValueError):
                    read(connect(directory), -1)
                    break
                time.sleep(0.01)
            yield process
        finally:
            process.kill()


def write(directory: str, process: subprocess.Popen[bytes]) -> list[int]:
    """Returns the last reply for each key, at a good moment for a kill if there is one."""
    clients = [connect(directory) for _ in range(CLIENTS)]
    replies, idle = [0] * CLIENTS, list(range(CLIENTS))
    log = next(Path(directory).glob("appendonlydir/*.incr.aof"))
    selector = selectors.DefaultSelector()
    for key, s in enumerate(clients):
        selector.register(s, selectors.EVENT_READ, key)

    def receive(timeout_s: float) -> None:
        for ready, _ in selector.select(timeout_s):
            replies[ready.data] = int(clients[ready.data].recv(100)[1:])
            idle.append(ready.data)

    for _ in range(LOOKS):
        process.send_signal(signal.SIGCONT)
        for _ in range(random.randint(10, 50)):
            if idle:
                key = idle.pop(0)
                clients[key].sendall(b"INCR %d\r\n" % key)
            receive(0 if idle else 1)
        process.send_signal(signal.SIGSTOP)
        time.sleep(0.001)
        receive(0)
        if sum(replies) > log.read_bytes().count(b"INCR\r\n"):
            break
    return replies


def loses_write() -> bool:
    with tempfile.TemporaryDirectory() as directory:
        with server(directory) as process:
            replies = write(directory, process)
        with server(directory), connect(directory) as s:
            return any(read(s, key) < last for key, last in enumerate(replies))


if len(sys.argv) < 3:
    sys.exit(__doc__)
kills = int(sys.argv[3]) if len(sys.argv) > 3 else 10
lossy = sum(loses_write() for _ in range(kills))
print(f"{lossy} of {kills} kills lost an acknowledged write")
sys.exit(lossy > 0)
