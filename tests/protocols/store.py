# SPDX-License-Identifier: Apache-2.0
"""Registers over HTTP, in files of a directory. It refuses a POST, and the next write after the
directory gets a file "broken"."""
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

DATA = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    def execute(self, file: Path, body: bytes) -> tuple[int, bytes]:
        if self.command == "GET":
            return (200, file.read_bytes()) if file.exists() else (404, b"")
        if self.command == "POST" or (DATA / "broken").exists():
            (DATA / "broken").unlink(missing_ok=True)
            return 400, b"the field ttl is required"
        if not body:
            return 503, b""
        (DATA / "new").write_bytes(body)
        (DATA / "new").rename(file)
        return 200, b""

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, text = self.execute(DATA / str(int(self.path[1:])), body)
        self.wfile.write(b"HTTP/1.0 %d X\r\nContent-Length: %d\r\n\r\n%s"
                         % (status, len(text), text))

    do_PUT = do_POST = do_GET


HTTPServer.request_queue_size = 64
HTTPServer(("", 7000), Handler).serve_forever()
