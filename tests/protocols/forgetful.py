# SPDX-License-Identifier: Apache-2.0
"""An HTTP server for log, monotonic and long_fork. With "forgets" its reads show nothing.
It logs the header Authorization."""
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

FORGETS = sys.argv[1] == "forgets"
logs: dict[int, list[int]] = {}
cells: dict[int, int] = {}


def execute(function: str, args: Any) -> Any:
    if function == "send":
        logs.setdefault(args["key"], []).append(args["value"])
        return len(logs[args["key"]]) - 1
    if function == "inc":
        cells[args["counter"]] = cells.get(args["counter"], 0) + 1
        return [[args["counter"], cells[args["counter"]]]]
    if function == "txn":
        cells.update((key, value) for step, key, value in args["value"] if step == "w")
        return [[step, key, value if FORGETS else cells.get(key)]
                for step, key, value in args["value"]]
    if FORGETS:
        return []
    if function == "poll":
        return list(enumerate(logs.get(args["key"], [])))[args["offset"]:]
    return list(cells.items())


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        args = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        body = json.dumps({"value": execute(self.path[1:], args)}).encode()
        print(self.headers["Authorization"], flush=True)
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + body)


HTTPServer.request_queue_size = 64
HTTPServer(("", 7000), Handler).serve_forever()
