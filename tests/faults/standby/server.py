# SPDX-License-Identifier: Apache-2.0
"""Registers on a primary, which responds when any one standby has flushed its log.

A node is a standby while the file 'upstream' names its primary. Nothing here detects a deposed
primary or a standby that is behind, so a careless operator causes a violation.
"""

import json
import os
import socket
import socketserver
import sys
import threading
import time
import zlib

os.chdir(sys.argv[1])
BUG = sys.argv[2]
changed = threading.Condition()
entries: list[list[int]] = []
values: dict[int, int] = {}
replicated = -1  # until a standby has pulled
primary = not os.path.exists("upstream")
log = open("log", "ab+", buffering=0)


def apply(batch: list[list[int]]) -> None:
    entries.extend(batch)
    values.update((key, value) for key, value in batch)


def frame(text: bytes) -> bytes:
    return b"%08x%s\n" % (zlib.crc32(text), text)


def recover() -> None:
    log.seek(0)
    size = 0
    for line in log.read().splitlines(keepends=True):
        if line != frame(line[8:-1]):
            break
        apply(json.loads(line[8:]))
        size += len(line)
    log.truncate(size)
    os.fsync(log.fileno())
    os.fsync(os.open(".", os.O_RDONLY))
    if BUG == "no-recovery" and entries and not primary:
        print(f"cannot resume replication at {len(entries)}")
        sys.exit(0)


def append(batch: list[list[int]]) -> None:
    log.write(frame(json.dumps(batch).encode()))
    os.fsync(log.fileno())
    apply(batch)
    changed.notify_all()


def follow() -> None:
    global primary
    while os.path.exists("upstream"):
        try:
            with open("upstream") as file:
                address = file.read().strip()
            with socket.create_connection((address, 7000), 1) as link:
                lines = link.makefile("rb")
                while True:
                    link.sendall(b'{"function": "pull", "have": %d}\n' % len(entries))
                    if batch := json.loads(lines.readline())["entries"]:
                        with changed:
                            append(batch)
        except (OSError, ValueError, KeyError):
            time.sleep(0.1)
    primary = True


def serve(request: dict) -> dict:
    global replicated
    function, args = request["function"], request.get("args", {})
    if function == "status":
        role = "primary" if primary else "standby"
        return {"outcome": "ok", "result": {"role": role, "commit": len(entries)}}
    if not primary:
        return {"outcome": "fail", "error": "not_primary"}
    if function == "pull" and request["have"] > len(entries):
        return {"outcome": "fail", "error": "log_lost"}
    if function == "pull":
        replicated = max(replicated, request["have"])
        changed.notify_all()
        changed.wait_for(lambda: len(entries) > request["have"], 0.4)
        return {"entries": entries[request["have"]:]}
    result: dict = {"value": values.get(args["key"])}
    if function == "cas" and result["value"] != args["expected"]:
        result["code"] = "value_mismatch"
    elif function != "read":
        append([[args["key"], args["value"]]])
        result = {"code": "ok"}
    needed = len(entries)
    if BUG == "async" or changed.wait_for(lambda: replicated >= needed, 1):
        return {"outcome": "ok", "result": result}
    if BUG == "semi-sync":
        return {"outcome": "ok", "result": result}
    return {"outcome": "unknown", "error": "timeout"}


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            for line in self.rfile:
                with changed:
                    response = serve(json.loads(line))
                self.wfile.write(json.dumps(response).encode() + b"\n")
        except (OSError, ValueError):
            pass


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


recover()
threading.Thread(target=follow, daemon=True).start()
Server(("", 7000), Handler).serve_forever()
