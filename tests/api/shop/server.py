# SPDX-License-Identifier: Apache-2.0
"""server.py PORT DATA NODE LEADER BUG serves openapi.yaml; server.py PORT PATH asks a server.

n1 logs each change and ships it to the others, which forward writes to it. Without a bug, its
responses still have clocks, TTLs, statistics, values of one node and lists in random order.

  unlogged       a note is not logged
  unreplicated   archiving is not shipped
  snapshot       a snapshot lacks the tags
  undeduplicated a restock ignores its idempotency key
"""
import contextlib
import hashlib
import http.client
import http.server
import json
import os
import random
import socket
import sys
import threading
import time
from typing import Any

HOLD_S = 0.7
Reply = tuple[int, Any]


def ask(link: http.client.HTTPConnection, method: str, path: str, body: bytes = b"",
        key: str = "") -> Reply:
    link.request(method, path, body, {"Idempotency-Key": key} if key else {})
    response = link.getresponse()
    return response.status, json.load(response)


class Shop:
    def __init__(self, port: str, data: str, node: str, leader: str, bugs: str) -> None:
        self.port, self.node, self.leader, self.bugs = int(port), node, leader, bugs.split("+")
        self.log_path, self.snapshot_path = data + "/log", data + "/snapshot"
        self.changed = threading.Condition()
        self.state: dict[str, Any] = {}
        self.seen: dict[str, float] = {}
        self.shipped: list[dict[str, Any]] = []
        self.boot, self.began, self.applied = random.getrandbits(40), time.time(), 0
        self.position = 0
        self.ready = node == "n1"
        if self.ready:
            self.recover()
        else:
            threading.Thread(target=self.follow, daemon=True).start()

    def apply(self, change: dict[str, Any]) -> None:
        self.state |= change
        self.seen |= dict.fromkeys(change, time.time())

    def recover(self) -> None:
        for path in self.snapshot_path, self.log_path:
            with contextlib.suppress(OSError, ValueError), open(path, "rb") as lines:
                for line in lines:
                    self.apply(json.loads(line))
        self.snapshot(self.state)

    def snapshot(self, state: dict[str, Any]) -> None:
        with open(self.snapshot_path + ".new", "w", encoding="utf-8") as out:
            print(json.dumps(state), file=out, flush=True)
            os.fsync(out.fileno())
        os.rename(self.snapshot_path + ".new", self.snapshot_path)
        folder = os.open(os.path.dirname(self.log_path), os.O_RDONLY)
        os.fsync(folder)
        self.log = open(self.log_path, "w", encoding="utf-8")
        os.fsync(self.log.fileno())
        os.fsync(folder)
        os.close(folder)

    def commit(self, change: dict[str, Any], verb: str) -> None:
        if not (verb == "note" and "unlogged" in self.bugs):
            print(json.dumps(change), file=self.log, flush=True)
            os.fsync(self.log.fileno())
        self.apply(change)
        self.applied += 1
        if not (verb == "archive" and "unreplicated" in self.bugs):
            self.shipped.append(change)
            self.position += 1
            self.changed.notify_all()

    def ship(self, boot: str, since: str) -> Reply:
        if int(boot) != self.boot:
            return 200, [self.boot, len(self.shipped), True, [dict(self.state)]]
        self.changed.wait_for(lambda: len(self.shipped) > int(since), 0.5)
        return 200, [self.boot, len(self.shipped), False, self.shipped[int(since):]]

    def follow(self) -> None:
        boot = since = 0
        while True:
            link = http.client.HTTPConnection(self.leader, self.port, timeout=1)
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(link):
                while True:
                    boot, since, whole, changes = ask(link, "GET", f"/ship/{boot}/{since}")[1]
                    with self.changed:
                        self.state = {} if whole else self.state
                        for change in changes:
                            self.apply(change)
                        self.applied += len(changes)
                        self.position, self.ready = since, True
            time.sleep(0.05)

    def read(self, name: str, verb: str) -> Reply:
        if name == "stats":
            return 200, {"boot": self.boot, "uptime": int(time.time() - self.began),
                         "applied": self.applied}
        item = self.state.get(name)
        if item is None:
            return 404, {"error": "no such item"}
        if verb == "tags":
            tags = self.state.get(name + " tags") or []
            return 200, random.sample(tags, len(tags))
        if verb == "hold":
            left = (self.state.get(name + " hold") or 0) - time.time()
            return (200, {"held": True}) if left > 0 else (404, {"error": "not held"})
        return 200, item | {"note": self.state.get(name + " note"), "node": self.node,
                            "archived": bool(self.state.get(name + " archived")),
                            "seen": int(self.seen[name]), "now": time.time()}

    def decide(self, method: str, name: str, verb: str, body: Any) -> dict[str, Any]:
        item = self.state.get(name)
        if verb == "" and method == "PUT":
            return {name: {"stock": 0} | (item or {}) | body | {"modified": time.time()}}
        if item is None:
            raise LookupError
        if verb == "":
            return dict.fromkeys(name + part for part in ("", " note", " tags", " archived"))
        if verb in ("restock", "sell"):
            return {name: item | {"stock": item["stock"] + (5 if verb == "restock" else -1)}}
        if verb == "tags":
            return {name + " tags": [*{*(self.state.get(name + " tags") or []), body["text"]}]}
        if verb == "note":
            return {name + " note": body["text"]}
        if verb == "archive":
            return {name + " archived": True}
        if verb == "hold":
            return {name + " hold": time.time() + HOLD_S}
        raise ValueError("exports are switched off")

    def write(self, method: str, name: str, verb: str, body: bytes, key: str) -> Reply:
        key = "" if verb == "restock" and "undeduplicated" in self.bugs else key
        if key and "key " + key in self.state:
            return 200, {}
        try:
            change = self.decide(method, name, verb, json.loads(body or b"{}"))
        except LookupError:
            return 404, {"error": "no such item"}
        except (TypeError, ValueError) as e:
            return 400, {"error": str(e)}
        self.commit(change | ({"key " + key: True} if key else {}), verb)
        return 200, {}

    def describe(self, kind: str) -> Any:
        if kind not in ("dump", "digest"):
            return {}
        lines = sorted(f"{k.partition(' ')[2] or 'item'} {k} {v}" for k, v in self.state.items())
        return lines if kind == "dump" else {
            "role": "primary" if self.node == "n1" else "backup",
            "commit": self.position, "digest": hashlib.sha256(repr(lines).encode()).hexdigest()}

    def serve(self, method: str, path: str, body: bytes, key: str) -> Reply:
        _, kind, name, verb, *_ = path.split("?")[0].split("/") + ["", ""]
        if not self.ready:
            return 503, {"error": "catching up"}
        if method != "GET" and self.node != "n1":
            link = http.client.HTTPConnection(self.leader, self.port, timeout=1)
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(link):
                return ask(link, method, path, body, key)
            return 504, {"error": "the leader does not respond"}
        with self.changed:
            if kind == "ship":
                return self.ship(name, verb)
            if kind == "snapshot":
                self.snapshot({k: v for k, v in self.state.items()
                               if not (k.endswith(" tags") and "snapshot" in self.bugs)})
            if kind != "items":
                return 200, self.describe(kind)
            if method == "GET":
                return self.read(name, verb)
            return self.write(method, name, verb, body, key)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize, disable_nagle_algorithm = "HTTP/1.1", -1, True
    shop: Shop

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, reply = self.shop.serve(self.command, self.path, body,
                                        self.headers.get("Idempotency-Key", ""))
        text = json.dumps(reply).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_PUT = do_POST = do_DELETE = do_GET


class Server(http.server.ThreadingHTTPServer):
    def server_bind(self) -> None:
        """Skips the base class's look-up of the host's name."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exception(), OSError):
            super().handle_error(request, client_address)


if len(sys.argv) == 3:
    local = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]))
    print(*ask(local, "GET", sys.argv[2])[1], sep="\n")
else:
    Handler.shop = Shop(*sys.argv[1:])
    Server(("", Handler.shop.port), Handler).serve_forever()
