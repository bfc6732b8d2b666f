# SPDX-License-Identifier: Apache-2.0
"""coherence.py DATA: a daemon that reads a file while writes to it are in flight, which needs an
io-delay. It begins when the pipe /tmp/seen is opened, and reports there."""
import ctypes
import os
import socket
import sys
import threading
from collections.abc import Callable

SIZE, SYNC_FILE_RANGE_WRITE = 8192, 2
PATH = f"{sys.argv[1]}/page"


def read_around(disturb: Callable[[int], object], file: int, byte: bytes) -> str:
    """Once a write shows, disturbs the file. Returns what it then reads, and after the write."""
    writer = threading.Thread(target=os.pwrite, args=(file, byte * SIZE, 0))
    writer.start()
    while os.pread(file, 1, 0) != byte:
        os.sched_yield()
    disturb(file)
    during = os.pread(file, 1, 0)
    writer.join()
    return (during + os.pread(file, 1, 0)).decode()


def write_back(file: int) -> None:
    ctypes.CDLL(None).sync_file_range(file, ctypes.c_int64(0), ctypes.c_int64(0),
                                      SYNC_FILE_RANGE_WRITE)


def report() -> None:
    with open("/tmp/seen", "w") as out:
        print("open", read_around(lambda _: os.open(PATH, os.O_RDONLY), page, b"b"), file=out)
        print("sync_file_range", read_around(write_back, page, b"c"), file=out)


page = os.open(PATH, os.O_RDWR | os.O_CREAT)
os.pwrite(page, b"a" * SIZE, 0)
os.mkfifo("/tmp/seen")
threading.Thread(target=report).start()
with socket.create_server(("", 7000)) as server:
    while True:
        server.accept()[0].close()
