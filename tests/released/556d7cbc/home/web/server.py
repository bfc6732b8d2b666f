# SPDX-License-Identifier: Apache-2.0
"""Registers, sets, counters and slots over HTTP, in memory.

$KEYS is 'all' if the server deduplicates by Idempotency-Key, and 'none' if it does not.
"""
import http.server
import itertools
import json
import os
import socketserver
import threading

lock = threading.Lock()
registers, sets, counters, responses, taken = {}, {}, {}, {}, set()


def apply(method, kind, key, body):
    if kind == "registers" and method == "GET":
        return (200, registers[key]) if key in registers else (404, None)
    if kind == "registers":
        if "expected" in body and registers.get(key) != body["expected"]:
            return 412, None
        registers[key] = body["value"]
    elif kind == "sets" and method == "GET":
        return 200, list(sets.get(key, []))
    elif kind == "sets":
        sets.setdefault(key, []).append(body["value"])
    elif kind == "counters" and method == "GET":
        return 200, counters.get(key, 0)
    elif kind == "counters":
        counters[key] = counters.get(key, 0) + body["value"]
    elif kind == "slots" and method == "POST":
        slot = next(slot for slot in itertools.count(1) if slot not in taken)
        taken.add(slot)
        return 200, slot
    elif kind == "slots":
        taken.discard(int(key))
    return 200, None


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def serve(self):
        kind, _, key = self.path[1:].partition("/")
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        operation = self.headers.get("Idempotency-Key")
        with lock:
            status, value = responses.get(operation) or apply(self.command, kind, key, body)
            if operation and os.environ["KEYS"] == "all":
                responses[operation] = status, value
        # The field 'served' differs in each response, also in that to a retry.
        text = json.dumps({"value": value, "served": os.urandom(4).hex()}).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def handle(self):
        try:
            super().handle()
        except OSError:
            pass


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 8000), Handler).serve_forever()
