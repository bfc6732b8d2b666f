#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The clients of etcd and of declared HTTP requests against a scripted server: what they send,
and that no doubt is taken for certainty. The responses of etcd are those of 3.4.23."""
import json
import os
import random
import socket
import ssl
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402
from declared import COMMAND  # noqa: E402

HEADER = {"header": {"revision": "7", "raft_term": "3"}}
PROGRAM = os.environ["ORDEAL_SRCDIR"] + "/systems/protocols/client.py"
CLOSE = 0  # as a status: the server reads the request, and closes
script: list[Any] = [200, {}, ""]
seen: list[tuple[str, str]] = []
heard: dict[str, str] = {}  # the headers of the last request
points: list[bool] = []


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def serve(self) -> None:
        seen.append((self.path, self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()))
        heard.clear()
        heard.update(self.headers.items())
        status, body, header = script
        self.close_connection = status == CLOSE
        text = (body if isinstance(body, str) else json.dumps(body) + "\n").encode()
        if status != CLOSE:
            self.wfile.write(b"HTTP/1.1 %d X\r\n%sContent-Length: %d\r\n\r\n%s"
                             % (status, header.encode(), len(text), text))

    do_GET = do_POST = do_PUT = serve


def listen(context: ssl.SSLContext | None = None) -> int:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    if context:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_port


PORT = listen()


class Client:
    def __init__(self, protocol: str, capability: str, port: int = PORT, functions: Any = None,
                 **options: Any) -> None:
        self.port = port
        command = COMMAND if protocol == "http" else [sys.executable, "-B", PROGRAM, protocol]
        self.program = subprocess.Popen(command, text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        self.talk({"capability": capability, "client": 3, "functions": functions or {}, "options": {
            "user": "", "password": "", "headers": {}, "status": {}, **options}})

    def talk(self, line: Any) -> Any:
        assert self.program.stdin and self.program.stdout
        print(json.dumps(line), file=self.program.stdin, flush=True)
        return json.loads(self.program.stdout.readline())

    def ask(self, function: str, body: Any, status: int = 200, header: str = "",
            **args: Any) -> Any:
        script[:], seen[:] = [status, body, header and header + "\r\n"], []
        return self.talk({"id": 1, "function": function, "node": "n1", "host": "127.0.0.1",
                          "args": {"key": 1, "value": 5, "expected": 4, "lock": 2, "ttl_ms": 3500,
                                   **args}, "port": self.port, "timeout_ms": 20000,
                          **({} if function == "read" else {"operation": "a1"})})


def expect(name: str, got: Any, **wanted: Any) -> None:
    """'sent' is the body of the last request, and 'requests' their number."""
    got = {**got, "requests": len(seen), "path": seen and seen[-1][0], "sent": seen and seen[-1][1]}
    points.append(all(got.get(key) == value for key, value in wanted.items()))
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}"
          + ("" if points[-1] else f": {got}"))


def etcd_registers() -> None:
    client = Client("etcd", "register")
    expect("a read", client.ask("read", {**HEADER, "kvs": [{"value": "LTEy"}]}),
           result={"applied": 7, "value": -12}, term=3, position=None, sent='{"key":"cjE="}')
    expect("an absent key", client.ask("read", HEADER), result={"applied": 7, "value": None})
    expect("a foreign value", client.ask("read", {**HEADER, "kvs": [{"value": "YWJj"}]}),
           outcome="unknown", error="malformed_reply")
    expect("a write", client.ask("write", HEADER), position=7, sent='{"key":"cjE=","value":"NQ=="}')
    expect("no header", client.ask("write", {}), outcome="unknown")
    expect("a swap", client.ask("cas", {**HEADER, "succeeded": True}), position=7,
           result={"code": "ok"})
    other = {"responses": [{"response_range": {"kvs": [{"value": "Ng=="}]}}]}
    expect("a mismatch", client.ask("cas", {**HEADER, **other}), position=None,
           result={"applied": 7, "code": "value_mismatch", "value": 6})
    expect("a kept connection that dies", client.ask("write", {}, CLOSE), outcome="unknown",
           requests=1)
    for status, text, outcome, error, again in (
            (500, "context deadline exceeded", "unknown", "server_error", None),
            (503, "etcdserver: leader changed", "unknown", "unavailable", None),
            (503, "etcdserver: request timed out", "unknown", "unavailable", None),
            (429, "etcdserver: too many requests", "fail", "too_many_requests", None),
            (429, "etcdserver: mvcc: database space exceeded", "unknown", "no_space", None),
            (400, "etcdserver: request is too large", "fail", "request_too_large", False),
            (400, "etcdserver: key is not provided", "fail", "invalid_request", False),
            (502, "<html>", "unknown", "server_error", None)):
        expect(text, client.ask("write", {"error": text}, status), outcome=outcome, error=error,
               again=again, requests=1)


def etcd_positions() -> None:
    for capability, function in (("register", "delete"), ("kv", "delete"), ("slots", "free"),
                                 ("queue", "drain")):
        client = Client("etcd", capability)
        expect(f"{capability}: a delete", client.ask(function, {**HEADER, "deleted": "1"}),
               position=7, requests=1, path="/v3/kv/deleterange")
        expect("... of nothing", client.ask(function, HEADER), outcome="ok", position=None)
    for capability, function in (("counter", "read"), ("kv", "get"), ("bank", "read"),
                                 ("set", "read"), ("queue", "dequeue"), ("lock", "acquire"),
                                 ("lock", "release"), ("lease", "release")):
        response = Client("etcd", capability).ask(function, {**HEADER, "ID": "31"})
        expect(f"{capability}: {function} has the revision that it saw",
               {**response, **response["result"]}, applied=7, position=None)


def etcd_others() -> None:
    client = Client("etcd", "locked_register")
    expect("a lock", client.ask("acquire", {**HEADER, "ID": "31"}), requests=3,
           result={"applied": 7, "token": 31}, sent='{"ID":"31"}')
    expect("its release", client.ask("release", HEADER, token=31), sent='{"key":"bDIvMWY="}')
    expect("a fenced write", client.ask("cas", HEADER, token=31), error="not_held", again=False)
    client, steps = Client("etcd", "append"), [["r", 1, None], ["append", 1, 4]]
    read = {"responses": [{"response_range": {"kvs": [{"mod_revision": "6", "value": "MSwy"}]}}]}
    expect("a transaction", client.ask("txn", {**HEADER, **read, "succeeded": True}, value=steps),
           position=7, result={"value": [["r", 1, [1, 2]], ["append", 1, 4]]})
    expect("a conflict", client.ask("txn", {**HEADER, **read}, value=steps), outcome="fail",
           error="conflict")
    expect("a read that failed", client.ask("txn", {}, value=steps), outcome="fail")
    client = Client("etcd", "watch")
    for name, first, last, values in (("a watch", 4, 6, [3, 5]),
                                      ("an event that comes twice", 6, 7, [3, 5, 3, 5])):
        events = [{"kv": {"mod_revision": str(revision), "value": value}}
                  for revision, value in ((first, "Mw=="), (last, "NQ=="))]
        response = client.ask("watch", {
            **HEADER, "kvs": [{"key": "dzE=", "create_revision": "4", "mod_revision": str(last)}],
            "result": {"events": events}}, value=[["r", 1, None]])
        expect(name, response.get("result", response), value=[["r", 1, values]], path="/v3/watch")


DECLARED = {"register": {
    "read": {"path": "/kv/{key}", "value": "/rows/0/v", "absent": [404]},
    "write": {"path": "/kv/{key}?v={value}", "json": {"v": "{value}", "text": "v={value}"},
              "fail": [409]},
    "cas": {"path": "/cas", "body": "{value}", "succeeded": "/done"}}}


def declared() -> None:
    client = Client("http", "register", requests=DECLARED)
    expect("a value", client.ask("read", {"rows": [{"v": 3}]}), result={"value": 3})
    expect("an absent one", client.ask("read", "", 404), result={"value": None})
    expect("a response without it", client.ask("read", {"rows": []}), outcome="unknown")
    expect("values stay data", client.ask("write", "", key="../a", value='"&x={key}'),
           path="/kv/..%2Fa?v=%22%26x%3D%7Bkey%7D",
           sent='{"v":"\\"&x={key}","text":"v=\\"&x={key}"}')
    expect("a declared failure", client.ask("write", "", 409), outcome="fail")
    for status in 307, 400, 404, 500, CLOSE:
        expect(f"status {status}", client.ask("write", "", status), outcome="unknown", requests=1)
    expect("a mismatch", client.ask("cas", {"done": False}), result={"code": "value_mismatch"})
    expect("no verdict", client.ask("cas", "<html>"), outcome="unknown")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        client.port = closed.getsockname()[1]
        client.ask("write", "", CLOSE)  # it may still have a connection
        expect("no connection", client.ask("write", ""), outcome="fail", error="refused")


def unparsable() -> None:
    client = Client("http", "register", requests=DECLARED, functions={"read": {"value": "number"}})
    for wrong in {"v": 3}, "busy", [3], True, 1.5:
        expect(f"{wrong} is no integer", client.ask("read", {"rows": [{"v": wrong}]}),
               outcome="unknown")
    expect("3.0 is one", {"text": str(client.ask("read", {"rows": [{"v": 3.0}]})["result"])},
           text="{'value': 3}")
    expect("text where integers were is the server's", client.ask("read", {"rows": [{"v": "x"}]}),
           result={"value": "x"})
    expect("False", client.ask("cas", {"done": "False"}), result={"code": "value_mismatch"})
    expect("no boolean", client.ask("cas", {"done": "error: busy"}), outcome="unknown",
           error="/done is not a boolean: error: busy")
    for body, status, error in (
            ("ttl is\x1b required\n", 400, "http_400: ttl is required"),
            ({"time": "12:00", "error": {"message": "no ttl"}}, 409, "http_409: no ttl"),
            ("<html><head><title>x</title></head><p>Oops</p>", 500, "http_500: Oops"),
            ({}, 429, "http_429 (list it under 'fail' if nothing happened)")):
        expect(error, client.ask("write", body, status), error=error)
    client = Client("http", "set", functions={"read": {"value": "numbers"}, "add": {}}, requests={
        "set": {"read": {"path": "/", "value": "body"}, "add": {"path": "/", "absent": [404]}}})
    expect("a list of objects", client.ask("read", [{"n": 1}]), outcome="unknown")
    expect("a list as the body", client.ask("read", [1, 2]), result={"value": [1, 2]})
    expect("'absent' acknowledges no write", client.ask("add", "", 404), outcome="unknown")


def retries() -> None:
    os.environ["TOKEN"] = "a{node}{{b"
    client = Client(
        "http", "shop", duplicate=["header:Replayed", 410], reused=422,
        in_progress={"status": 409, "/error": "busy"},
        headers={"Key": "{client}-{operation}", "Token": {"secret": "TOKEN"}, "Id": "{0-f}"},
        requests={"shop": {"read": {"path": "/", "value": "/id"}, "pay": {"path": "/", "fail": 402},
                           "order": {"path": "/", "value": "/id"},
                           "reserve": {"path": "/", "refused": 409}}})
    expect("a first request", client.ask("pay", {}, 200, "Replayed: false"), duplicate=None)
    expect("shared headers", heard, Key="3-a1", Token="a{node}{{b", Id="{0-f}")
    expect("a read is no duplicate", client.ask("read", {"id": 1}, 410), outcome="unknown")
    expect("... and has no key", heard, Key=None)
    expect("a replay", client.ask("order", {"id": 7}, 200, "Replayed: true"), duplicate=True,
           result={"value": 7})
    expect("a replayed error", client.ask("pay", {}, 500, "Replayed: true"), outcome="unknown",
           duplicate=True)
    expect("a replayed failure", client.ask("pay", {}, 402, "Replayed: true"), duplicate=True)
    client.ask("pay", {}, 402)
    expect("... that is known", client.ask("pay", {}, 402, "Replayed: true"), outcome="fail")
    expect("large ids", client.ask("order", {"id": [2**63 - 1, 2**63]}),
           result={"value": [2**63 - 1, str(2**63)]})
    expect("a replayed refusal", client.ask("reserve", {}, 409, "Replayed: true"), duplicate=True,
           result={"code": "refused"})
    expect("a duplicate", client.ask("pay", {}, 410), outcome="ok", duplicate=True)
    expect("... with the result", client.ask("order", {"id": 7}, 410), result={"value": 7})
    for function in "order", "reserve":
        expect(f"... without that of {function}", client.ask(function, {}, 410),
               outcome="unknown", error="duplicate", duplicate=True)
    expect("409 in progress", client.ask("reserve", {"error": "busy"}, 409), outcome="fail",
           error="in_progress", again=None)
    expect("409 as a refusal", client.ask("reserve", "taken", 409), result={"code": "refused"})
    expect("a reused key", client.ask("pay", {}, 422), error="key_reused", again=False)
    client = Client("http", "bank", requests={"bank": {"transfer": {"path": "/", "refused": 409}}},
                    functions={"transfer": {"refusable": True}})
    expect("a refused transfer", client.ask("transfer", {}, 409), result={"code": "refused"})
    client = Client("http", "slots", functions={"allocate": {"value": "token", "exhausts": True}},
                    requests={"slots": {"allocate": {"path": "/", "value": "/id", "refused": 409}}})
    expect("an exhausted pool", client.ask("allocate", {}, 409), result={"value": None})
    client = Client("http", "lock", functions={"acquire": {"args": {}}},
                    requests={"lock": {"acquire": {"path": "/", "refused": 409}}})
    expect("a lock that is held", client.ask("acquire", {}, 409), outcome="fail", error="http_409")


def any_responses(seed: int) -> None:
    """Whatever the body is, the client responds, with an error that is one printable line."""
    draw = random.Random(seed)

    def document(depth: int) -> Any:
        leaves = [None, True, 7, -0.5, 2**70, float("inf"), "", "7", "[", "\0\n", "\ud800"]
        return draw.choice(leaves) if depth == 0 or draw.random() < 0.3 else draw.choice(
            [[document(depth - 1) for _ in range(draw.randrange(4))],
             {draw.choice(["v", "error"]): document(depth - 1)}])
    kinds = "number numbers pairs steps text token tokens any".split()
    client = Client("http", "w", functions={kind: {"value": kind} for kind in kinds},
                    requests={"w": {kind: {"path": "/", "value": "/v"} for kind in kinds}})
    errors = [client.ask(draw.choice(kinds), {draw.choice(["v", "error"]): document(3)},
                         draw.choice([200, 500])).get("error", "") for _ in range(300)]
    expect(f"random bodies, seed {seed}", {"bad": [e for e in errors if not e.isprintable()]},
           bad=[])


def tls(directory: str) -> None:
    cert, key = f"{directory}/cert.pem", f"{directory}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=n1",
                    "-addext", "subjectAltName=DNS:n1", "-out", cert, "-keyout", key],
                   check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cert, key)
    port = listen(context)
    for name, option, outcome in (("TLS", {"ca": cert}, "ok"), ("an unknown CA", True, "fail"),
                                  ("another name", {"ca": cert, "name": "n2"}, "fail")):
        client = Client("http", "register", port, requests=DECLARED, tls=option)
        expect(name, client.ask("write", ""), outcome=outcome, requests=int(outcome == "ok"))


etcd_registers()
etcd_positions()
etcd_others()
declared()
unparsable()
retries()
any_responses(1)
with host.work_directory() as temporary:
    tls(temporary)
print(f"1..{len(points)}")
sys.exit(not all(points))
