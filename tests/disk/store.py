# SPDX-License-Identifier: Apache-2.0
"""Registers over HTTP, stored by one of several patterns: store.py MODE PATH."""
import ctypes
import http.server
import json
import mmap
import os
import sys

SIZE = 8192


def write_durably(name: str, data: bytes) -> None:
    with open(name, "wb", 0) as file:
        file.write(data)
        os.fsync(file.fileno())


class Store:
    def __init__(self, mode: str, name: str) -> None:
        self.mode, self.name, self.page = mode, name, mmap.mmap(-1, SIZE)
        if not os.path.exists("redo"):
            write_durably(name, b"{}".ljust(SIZE))
            write_durably("redo", b"{}".ljust(SIZE))
        os.fsync(os.open("..", os.O_RDONLY))
        with open(name) as file:
            self.values = json.loads(file.read() or "{}")
        self.state = os.open(name, os.O_RDWR | (os.O_DIRECT if mode == "direct" else 0))
        self.redo = os.open("redo", os.O_RDWR)
        self.directory = os.open(".", os.O_RDONLY)
        if mode in ("mmap", "msync"):
            self.page = mmap.mmap(self.state, SIZE)

    def flush_redo(self) -> None:
        os.pwrite(self.redo, os.urandom(8), 0)
        os.fdatasync(self.redo)

    def put(self, key: str, value: int) -> None:
        self.values[key] = value
        self.page[:] = json.dumps(self.values).encode().ljust(SIZE)
        if self.mode in ("buffered", "aged", "direct", "syncfs"):
            os.pwrite(self.state, self.page, 0)
        if self.mode == "msync":
            self.page.flush()
        elif self.mode == "direct":  # The other file's flush empties the disk's cache.
            self.flush_redo()
        elif self.mode == "syncfs":
            ctypes.CDLL(None).syncfs(self.state)
        elif self.mode in ("rename", "dirsync"):
            write_durably("new", self.page[:])
            os.rename("new", self.name)
            self.flush_redo()  # It is no journal commit.
            if self.mode == "dirsync":
                os.fsync(self.directory)
        elif self.mode in ("rewrite", "closed"):  # Only a close starts the write.
            os.ftruncate(self.state, 0)
            os.pwrite(self.state, self.page, 0)
            if self.mode == "closed":
                os.close(self.state)
                self.state = os.open(self.name, os.O_RDWR)
            write_durably("redo", b"x")


class Server(http.server.HTTPServer):
    def service_actions(self) -> None:
        if STORE.mode == "aged":  # An unlink is always pending, as with SQLite's journal.
            write_durably("journal", b"x")
            os.unlink("journal")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        key, *value = self.path[1:].split("/")
        if value:
            STORE.put(key, int(value[0]))
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps({"value": STORE.values.get(key)}).encode())

    do_PUT = do_GET


os.chdir(os.path.dirname(sys.argv[2]))
STORE = Store(sys.argv[1], os.path.basename(sys.argv[2]))
Server(("", 7000), Handler).serve_forever()
