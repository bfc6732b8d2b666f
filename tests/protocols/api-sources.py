#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Drawn calls reach servers that describe themselves, and their lines work in a shell."""
import json
import os
import socketserver
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from grpc_peer import FILES, POOL, PROTO, Peer, expect, finish, message_class, record

import host
from declared import BUILD

host.need("package:curl", "package:jq")
TEXT = {"content": {"application/json": {"schema": {
    "required": ["text"], "properties": {"text": {"enum": ["it's", "$(x)\n\"", "{a}"]}}}}}}
OPENAPI = {"openapi": "3.1.0", "paths": {
    "/lists": {"post": {"requestBody": TEXT}},
    "/lists/{id}": {"get": {}, "put": {"requestBody": TEXT}},
    "/lists/{list_id}/items": {"post": {"requestBody": TEXT}},
    "/lists/{list_id}/items/{id}": {"get": {}, "delete": {}},
    "/busy": {"post": {}}, "/broken": {"post": {}}}}


def send(description: dict[str, Any], port: int, mixes: int) -> list[Any]:
    with tempfile.TemporaryDirectory() as directory:
        with open(f"{directory}/system.json", "w") as file:
            json.dump({"ports": [port], "start": "x", **description}, file)
        out = subprocess.run([f"{BUILD}/api-calls", "system.json", str(mixes)], cwd=directory,
                             stdout=subprocess.PIPE, check=True,
                             env={**os.environ, "KEY": "key-of-the-test"}).stdout
    return [one for one in map(json.loads, out.splitlines()) if "call" in one]


def serve(server: Any) -> int:
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return int(server.server_address[1])


def lists(first_id: int, seen: list[Any]) -> int:
    objects: dict[str, Any] = {}

    class Handler(BaseHTTPRequestHandler):
        def answer(self, body: Any) -> tuple[int, Any]:
            if self.headers["X-Key"] != "key-of-the-test":
                return 401, {}
            fixed = {"/spec": (200, OPENAPI), "/busy": (503, {"error": "follower"}),
                     "/broken": (500, {"error": "oops"})}
            parent = self.path.removesuffix("/items")
            if self.path in fixed:
                return fixed[self.path]
            if parent != "/lists" and objects.get(parent) is None:
                return 404, {"error": "no such object"}
            if self.command == "POST":
                objects[f"{self.path}/{(new := first_id + len(objects))}"] = body
                return 201, {"id": new}
            if self.command != "GET":
                objects[self.path] = body
            return 200, objects[self.path]

        def handle_any(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "null")
            status, said = self.answer(body)
            seen.append((self.command, body, status))
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(said).encode())

        do_GET = do_POST = do_PUT = do_DELETE = handle_any

        def log_message(self, *args: Any) -> None:
            pass

    return serve(ThreadingHTTPServer(("127.0.0.1", 0), Handler))


def outcomes(calls: list[Any], name: str) -> set[Any]:
    return {(one["outcome"], one.get("response", {}).get("status")) for one in calls
            if one["call"]["name"] == name}


def check_http() -> None:
    first: list[Any] = []
    again: list[Any] = []
    description = {"protocol": {"name": "http", "openapi": {"path": "/spec"},
                                "headers": {"X-Key": {"secret": "KEY"}}},
                   "api": {"fail": [{"status": 503, "/error": "follower"}]}}
    calls = send(description, lists(100, first), 1)
    script = "\n".join(one["shell"] for one in calls)
    subprocess.run(["sh", "-c", script], check=True, stdout=subprocess.DEVNULL,
                   env={"PATH": os.environ["PATH"], "KEY": "key-of-the-test",
                        "n1": f"127.0.0.1:{lists(500, again)}"})
    expect("the script repeats the calls on a server with other ids", again, first[1:])
    expect("it has no secret", "key-of-the-test" in json.dumps(calls), False)
    calls = send(description, lists(100, first), 6)
    expect("a declared failure is one", outcomes(calls, "POST /busy"), {("fail", None)})
    expect("a 500 is indeterminate", outcomes(calls, "POST /broken"), {("unknown", 500)})
    deletes = [one["response"]["status"] for one in calls if "DELETE" in one["call"]["name"]]
    expect("most calls name an item with its own list", 2 * deletes.count(200) > len(deletes), True)


def check_grpc() -> None:
    def reflect(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
        for request in requests:
            yield (record(6, record(1, record(1, b"test.Peer"))) if request[0] >> 3 == 7 else
                   record(4, b"".join(record(1, one.SerializeToString()) for one in FILES)))

    def parser(method: Any) -> Any:
        def parse(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
            message_class(method.input_type.full_name).FromString(next(requests))
            yield b""
        return parse

    methods = POOL.FindServiceByName("test.Peer").methods
    peer = Peer({"/grpc.reflection.v1.ServerReflection/ServerReflectionInfo": reflect,
                 **{f"/test.Peer/{one.name}": parser(one) for one in methods}})
    reflected, given = (send({"protocol": {"name": "grpc", **more}, "api": {"allow": ["test.*"]}},
                             int(str(peer.node["port"])), 4)
                        for more in ({}, {"schema": PROTO}))
    expect("the library parses each drawn message",
           {one.get("error") or one["response"].get("error") for one in given}, {None})
    expect("reflection gives the same calls as the file", [one["call"] for one in reflected],
           [one["call"] for one in given])


def resp3(value: Any) -> bytes:
    if isinstance(value, dict):
        return b"%%%d\r\n" % len(value) + b"".join(resp3(k) + resp3(v) for k, v in value.items())
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(resp3, value))
    return b"$%d\r\n%s\r\n" % (len(value), value.encode())


class Redis(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True
    REPLIES = {"TWICE": b"+OK\r\n-ERR and more\r\n", "WRONG": b"-ERR no\r\n",
               "FOLLOWER": b"-READONLY replica\r\n", "MEMBERS": b"~2\r\n$1\r\n\xff\r\n$1\r\n\0\r\n"}

    def handle(self) -> None:
        while line := self.rfile.readline():
            words = [self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2].decode()
                     for _ in range(int(line[1:]))]
            docs = {name: {"group": "all"} for name in self.REPLIES}
            infos = [[name, "", ["write"], "", "", "", [], [], [{}]] for name in self.REPLIES]
            self.wfile.write(self.REPLIES.get(words[0]) or resp3(
                {"DOCS": docs, "COMMAND": infos}.get(words[-1], words[-1])))


def check_redis() -> None:
    calls = send({"protocol": "redis", "api": {"deny": ["EVAL*", "SORT*", "X*"]}},
                 serve(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Redis)), 4)
    expect("a second response is a violation, and the next call gets its own",
           {(one["call"]["name"], one["outcome"], one.get("error"), one["forbidden"],
             json.dumps(one.get("response", {}).get("body"))) for one in calls},
           {("TWICE", "unknown", "extra_response to TWICE", True, "null"),
            ("WRONG", "ok", None, False, '{"error": "ERR no"}'),
            ("FOLLOWER", "fail", "not_primary", False, "null"),
            ("MEMBERS", "ok", None, False, json.dumps(["\\xff", "\0"]))})


check_http()
check_grpc()
check_redis()
finish()
