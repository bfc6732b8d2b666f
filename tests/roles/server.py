# SPDX-License-Identifier: Apache-2.0
"""A gateway, and the nodes of a store whose shards have a fixed primary and an idle backup."""

import json
import os
import socket
import sys
from typing import Any, Callable

Message = dict[str, Any]
SHARDS = ["east", "west", *map(str, range(2, 16))]


def ask(place: str, request: Message) -> Message:
    host, port = place.split(":")
    try:
        link = socket.create_connection((host, int(port)), 0.5)
    except OSError:
        return {"outcome": "fail", "error": "unreachable"}
    try:
        with link:
            link.sendall(json.dumps(request).encode() + b"\n")
            response: Message = json.loads(link.makefile("rb").readline())
            return response
    except (OSError, ValueError):
        return {"outcome": "unknown", "error": "no_response"}


def serve(port: str, handle: Callable[[Message], Message]) -> None:
    listener = socket.create_server(("", int(port)), backlog=128)
    while True:
        link = listener.accept()[0]
        link.settimeout(0.5)
        try:
            with link:
                request = json.loads(link.makefile("rb").readline())
                link.sendall(json.dumps(handle(request)).encode() + b"\n")
        except (OSError, ValueError):
            pass


def gateway(port: str, *stores: str) -> None:
    def handle(request: Message) -> Message:
        primary = stores[2 * (request["args"]["key"] % (len(stores) // 2))]
        return {**ask(primary, request), "served_by": primary}

    # This is what the order of start is for. A response may be late on a busy host.
    first = ask(stores[0], {"function": "status"})
    if first["outcome"] == "fail" or not first.get("result", {}).get("initialised", True):
        sys.exit("the store is not ready")
    serve(port, handle)


def store(port: str, index: str, data: str, bug: str) -> None:
    shard, is_backup = divmod(int(index), 2)
    log = open(f"{data}/log", "w+" if bug == "amnesia" else "a+")
    log.seek(0)
    values = dict(json.loads(line) for line in log if line.endswith("\n"))

    def handle(request: Message) -> Message:
        if request["function"] == "status":
            primary = not is_backup or (bug == "split" and shard == 1)
            return {"outcome": "ok", "result": {
                "role": "primary" if primary else "backup", "term": 1, "shard": SHARDS[shard],
                "commit": 1, "digest": shard, "initialised": os.path.exists(f"{data}/inits")}}
        if request["function"] not in ("read", "write"):
            return {"outcome": "fail", "error": "unsupported", "again": False}
        key = request["args"]["key"]
        if request["function"] == "write":
            values[key] = request["args"]["value"]
            print(json.dumps([key, values[key]]), file=log, flush=True)
            os.fsync(log.fileno())
            return {"outcome": "ok"}
        return {"outcome": "ok", "result": {"value": values.get(key)}}

    serve(port, handle)


if __name__ == "__main__":
    programs: dict[str, Callable[..., None]] = {"gateway": gateway, "store": store}
    programs[sys.argv[1]](*sys.argv[2:])
