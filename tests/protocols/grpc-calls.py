#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Declared gRPC requests against Google's server library, etcd, and a peer that breaks HTTP/2."""
import base64
import re
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from grpc_peer import DESCRIPTORS, FILES, HERE, Client, Peer, expect, finish, message_class, record

import grpc
import host
from declared import Server

Order = message_class("test.Order")
acts: list[str] = []


def act(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    order, metadata = Order.FromString(next(requests)), dict(context.invocation_metadata())
    acts.append(order.act)
    if order.act == "private" and metadata.get("authorization") != "Bearer token-of-login":
        context.abort(grpc.StatusCode.UNAUTHENTICATED, "")
    if order.act.isupper():
        packed = [("google.rpc.ErrorInfo", record(1, b"SOLD_OUT")), ("x.Other", b"\1"),
                  ("test.Order", Order(ttl_ms=3).SerializeToString())]
        context.set_trailing_metadata([("grpc-status-details-bin", b"".join(
            record(3, record(1, b"type.googleapis.com/" + name.encode()) + record(2, content))
            for name, content in packed))])
        context.abort(grpc.StatusCode[order.act], "100% occupé")
    if order.act == "silence":
        context.add_callback((ended := threading.Event()).set)
        ended.wait(60)
    if order.act == "metadata":
        context.set_trailing_metadata([("x-back", metadata["x-there"])])
        order.ttl_ms = round(context.time_remaining() / 600)
    if order.act == "gzip":
        context.set_compression(grpc.Compression.Gzip)
    order.act = "token-of-login" if order.act == "login" else order.act
    yield order.blob if order.act == "raw" else order.SerializeToString()


def count(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    order = Order.FromString(next(requests))
    yield from (Order(ttl_ms=number).SerializeToString() for number in range(order.ttl_ms))
    if order.act:
        yield from act(iter([order.SerializeToString()]), context)


def add_up(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    yield Order(ttl_ms=sum(Order.FromString(one).ttl_ms for one in requests)).SerializeToString()


def health(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    yield b"\x08\x02" if next(requests) else b"\x08\x01"


def reflect(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    """Gives one file at a time, as some servers do."""
    files = {one.name.encode(): one for one in FILES} | {b"test.Peer": FILES[-1]}
    for request in requests:
        if request[0] >> 3 == 7:
            yield record(6, record(1, record(1, b"test.Peer")) + record(1, record(1, b"no.Such")))
        elif request[2:] in files:
            yield record(4, record(1, files[request[2:]].SerializeToString()))
        else:
            yield record(7, b"\x08\x05")


METHODS = {"/test.Peer/Act": act, "/test.Peer/Count": count, "/test.Peer/Sum": add_up,
           "/test.Peer/Chat": lambda requests, context: requests,
           "/test.Peer/Echo": lambda requests, context: requests,
           "/grpc.health.v1.Health/Check": health}
PLAIN = {"method": "test.Peer/Act", "json": {"ttl_ms": "{value}"}, "value": "/ttlMs"}
FIVE = ("ok", {"value": 5})


def order(word: str, **keys: Any) -> Any:
    return {"method": "Act", "json": {"act": word}, **keys}


def calls(client: Client) -> None:
    for method in "test.Peer/Act", "/test.Peer/Act", "test.Peer.Act", "Peer/Act", "Act":
        expect(f"the method {method}", client.outcome(PLAIN | {"method": method}), FIVE)
    expect("places have either spelling, and find defaults",
           client.outcome(order("", result={"a": "/ttl_ms", "b": "/color", "c": "/items"})),
           ("ok", {"a": 0, "b": "NONE", "c": []}))
    expect("metadata, trailers and the deadline", client.outcome(order(
        "metadata", headers={"X-There": "v{value}"}, result={"a": "header:x-back", "b": "/ttlMs"}),
        timeout_ms=3000000), ("ok", {"a": "v5", "b": 5}))
    large = base64.b64encode(bytes(range(256)) * 8000).decode()
    for word in "", "gzip":
        expect(f"a large message {word}", client.outcome(
            {"method": "Act", "json": {"act": word, "blob": "{b}"}, "value": "/blob"},
            args={"b": large}) == ("ok", {"value": large}), True)
    names = [code.name for code in grpc.StatusCode if code.name not in ("OK", "UNAUTHENTICATED")]
    expect("no status is a failure by default",
           [(answer["outcome"], re.sub(r" \(.*\)", "", answer["error"]))
            for answer in map(client.ask, map(order, names))],
           [("unknown", f"grpc_{name}: 100% occupé") for name in names])
    for listed in ("ABORTED", "Aborted", 10, {"status": "ABORTED", "/message": "100% occupé"},
                   {"/details/0/reason": "SOLD_OUT"}, {"/details/1/value": "AQ=="},
                   {"/details/2/ttl_ms": 3}, {"/details/*/reason": "SOLD_OUT"}):
        expect(f"fail: {listed}", [client.ask(order(word, fail=[listed]))["outcome"]
                                   for word in ("ABORTED", "")], ["fail", "ok"])
    expect("the deadline", client.ask(order("silence"), timeout_ms=100)["outcome"], "unknown")
    for service, outcome in ("", "ok"), ("other", "unknown"):
        answer = client.ask({"method": "grpc.health.v1.Health/Check", "json": {"service": service}})
        expect(f"the health of '{service}'", answer["outcome"], outcome)
    for keys, values in (({"json": {}}, []), ({"json": {"ttl_ms": 3}}, [0, 1, 2]),
                         ({"json": {"ttl_ms": 9, "act": "silence"}, "messages": 2}, [0, 1]),
                         ({"json": {"ttl_ms": 6, "act": "silence"},
                           "until": {"/ttl_ms": "{value}"}}, [0, 1, 2, 3, 4, 5])):
        expect(f"a stream with {keys}",
               client.outcome({"method": "Count", "value": "/*/ttlMs", **keys}),
               ("ok", {"value": values}))
    for keys, values in (({"json": [{"ttl_ms": 1}, {"act": "end"}, {"ttl_ms": 2}], "method": "Chat",
                           "until": {"/act": "end"}, "value": "/*/ttl_ms"}, [1]),
                         ({"json": [{}, {"inner": {"ttl_ms": 1}}, {}, {"inner": {"ttl_ms": 2}}],
                           "method": "Chat", "value": "/*/inner/ttl_ms"}, [1, 2])):
        expect(f"a message without a value is left out: {keys}", client.outcome(keys),
               ("ok", {"value": values}))
    expect("a stream that ends with an error", client.outcome(
        {"method": "Count", "json": {"ttl_ms": 2, "act": "INTERNAL"}, "value": "/*/ttlMs"}),
        ("unknown", "grpc_INTERNAL: 100% occupé"))
    expect("a stream of requests", client.outcome(
        PLAIN | {"method": "Sum", "json": [{"ttl_ms": 2}, {"ttl_ms": 3}]}), FIVE)
    acts.clear()
    expect("a poll", (client.outcome(order("start", value="/ttl_ms", poll={
        "captures": {"job": "/act"}, "method": "Act", "json": {"act": "{job}ed", "ttl_ms": 5},
        "until": {"/act": "started"}})), acts), (FIVE, ["start", "started"]))
    deep = b""
    for _ in range(100):
        deep = record(5, deep)
    for raw, words in (b"\x0a\x05a", "is no test.Order"), (deep, "more than 100 deep"):
        outcome, error = client.outcome(
            {"method": "Act", "json": {"act": "raw", "blob": base64.b64encode(raw).decode()}})
        expect(f"a response: {words}", (outcome, words in error), ("unknown", True))


def mistakes(client: Client) -> None:
    deep: Any = {}
    for _ in range(100):
        deep = {"inner": deep}
    acts.clear()
    for keys, words in (
            ({"method": "Peer/Acct"}, "no method 'Peer/Acct'; did you mean 'Peer/Act'? (by server"),
            ({"json": {"inner": {"ttl_m": 1}}},
             "json: inner: test.Order has no field 'ttl_m'; did you mean 'ttl_ms'?"),
            ({"json": {"ttl_ms": "soon"}}, "ttl_ms: it must be an integer (int64)"),
            ({"json": {"ttl_ms": 1, "ttlMs": 1}}, "not both"),
            ({"json": {"color": "REDD"}}, "did you mean 'RED'?"),
            ({"json": {"blob": "{value}"}}, "base64"),
            ({"json": {"items": {}}}, "it must be a list"),
            ({"json": deep}, "more than 100 deep"),
            ({"method": "Echo", "json": {"a_uint32": -1}}, "(uint32), not -1"),
            ({"method": "Echo", "json": {"a_int32": 2 ** 31}}, "(int32), not 2147483648"),
            ({"method": "Echo", "json": {"one_number": 1, "one_text": ""}}, "not both"),
            ({"method": "Echo", "json": {"time": "2030-02-30T00:00:00Z"}}, "a time such as"),
            ({"value": "/ttl_mss"}, "did you mean 'ttl_ms'?"),
            ({"value": "/items/act"}, "items is a list"),
            ({"fail": {"/color": "REDD"}}, "did you mean 'RED'?"),
            ({"fail": {"status": "ABORTED", "/act": "a"}}, "google.rpc.Status has no field 'act'"),
            ({"fail": [404]}, "gRPC statuses"),
            ({"poll": {"method": "Acct", "until": "/act"}}, "poll: the schema has no method"),
            ({"method": "Check"}, "grpc.health.v1.Health/Check"),
            ({"messages": 1}, "has none"),
            ({"path": "/a"}, "'path' is for HTTP")):
        outcome, error = client.outcome({"method": "Act"} | keys)
        expect(f"a mistake: {words}", (outcome, words in str(error) or error), ("fail", True))
    expect("no mistake was sent", acts, [])


def schemas(directory: str, peer: Peer) -> None:
    Path(descriptors := f"{directory}/set.pb").write_bytes(DESCRIPTORS)
    expect("a descriptor set", Client(peer.node, schema=[descriptors]).outcome(PLAIN), FIVE)
    outcome, error = Client(peer.node, schema=None).outcome(PLAIN)
    expect("no schema at all", (outcome, "set the protocol's 'schema'" in error), ("fail", True))
    for version in "v1", "v1alpha":
        other = Peer(METHODS | {
            f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo": reflect})
        client = Client(other.node, schema=None)
        expect(f"reflection {version}", client.outcome(PLAIN), FIVE)
    mistakes(client)
    expect("a login", Client(peer.node, login=order("login", captures={"token": "/act"}), headers={
        "Authorization": "Bearer {token}"}).outcome(order("private")), ("ok", {}))


def tls(directory: str) -> None:
    cert, key = Path(directory, "cert.pem"), Path(directory, "key.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=n1", "-addext",
                    "subjectAltName=DNS:n1", "-out", cert, "-keyout", key],
                   check=True, capture_output=True)
    credentials = grpc.ssl_server_credentials([(key.read_bytes(), cert.read_bytes())],
                                              cert.read_bytes(), True)
    peer, lacking = Peer(METHODS, credentials), Peer({}, credentials)
    files = {"ca": str(cert), "cert": str(cert), "key": str(key)}
    client = Client(peer.node, tls=files)
    expect("TLS with a client's certificate", [client.outcome(PLAIN) for _ in range(3)], [FIVE] * 3)
    large = base64.b64encode(bytes(range(256)) * 8000).decode()
    expect("a stream in both directions that fills the sockets", client.outcome(
        {"method": "Chat", "json": [{"blob": "{b}"}] * 4, "value": "/*/blob"},
        args={"b": large}) == ("ok", {"value": [large] * 4}), True)
    expect("a status before the whole request has left", (client.outcome(
        {"method": "Chat", "json": [{"blob": "{b}"}] * 8, "fail": ["UNIMPLEMENTED"]},
        args={"b": large}, **lacking.node)[0], client.outcome(PLAIN)),
        ("fail", FIVE))
    expect("TLS without it",
           Client(peer.node, tls={"ca": str(cert)}).ask(PLAIN)["outcome"] != "ok", True)
    expect("TLS with another name",
           Client(peer.node, tls=files | {"name": "n2"}).ask(PLAIN)["outcome"], "fail")


class Unruly(Server):
    """Counts the calls that it gets, and answers the next with the frames in 'script'."""
    DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY = 0, 1, 3, 4, 7

    def __init__(self) -> None:
        self.script: list[tuple[int, int, bytes]] | None = None
        self.count = 0
        super().__init__(lambda request, link: False)

    def head(self, status: bytes, flags: int = 4) -> tuple[int, int, bytes]:
        return self.HEADERS, flags, b"\x08\x03" + status + b"\0\x0ccontent-type\x10application/grpc"

    def serve(self, link: socket.socket) -> None:
        with suppress(OSError), link, link.makefile("rb") as stream:
            stream.read(24)
            link.sendall(b"\0\0\0\4\0\0\0\0\0" + b"\0\0\0\4\1\0\0\0\0")
            while len(head := stream.read(9)) == 9:
                length, kind, flags, number = struct.unpack(">IBBI", b"\0" + head)
                stream.read(length)
                if kind not in (self.DATA, self.HEADERS) or not flags & 1:
                    continue
                self.count += 1
                script, self.script = self.script, None
                for kind, flags, data in WHOLE if script is None else script:
                    link.sendall(struct.pack(">IBBI", len(data), kind, flags,
                                             number * (kind != self.GOAWAY))[1:] + data)
                if script is not None and not (script and script[-1][1] & 1):
                    return


def resets() -> None:
    client = Client(unruly.node)
    request = PLAIN | {"fail": ["UNAVAILABLE", "INTERNAL", "CANCELLED", "UNKNOWN"]}
    for name, script in {
            "a closed connection": [],
            "a cancelled stream": [(Unruly.RST_STREAM, 0, b"\0\0\0\x08")],
            "a refused stream": [(Unruly.RST_STREAM, 0, b"\0\0\0\7")],
            "GOAWAY": [(Unruly.GOAWAY, 0, bytes(8))], "no trailers": WHOLE[:-1],
            "half a message": [*WHOLE[:2], WHOLE[-1]], "no message": [WHOLE[0], WHOLE[-1]],
            "a proxy's error": [unruly.head(b"503", 5)],
            "a proxy's error with a status": [(*unruly.head(b"503", 5)[:2], unruly.head(b"503")[2]
                                               + b"\0\x0bgrpc-status\x0214")],
            "a status before a cut body": [(*WHOLE[0][:2], WHOLE[0][2] + WHOLE[-1][2]),
                                           *WHOLE[1:-1]],
            "a message of 4 GiB": [WHOLE[0], (Unruly.DATA, 0, b"\0\xff\xff\xff\xff")]}.items():
        before = client.outcome(request)
        unruly.script, unruly.count = script, 0
        expect(f"{name} is indeterminate, and nothing is sent again",
               (before, client.ask(request)["outcome"], unruly.count), (FIVE, "unknown", 1))
        client = Client(unruly.node)
    unruly.script = [(Unruly.HEADERS, 5, unruly.head(b"200")[2] + b"\0\x0bgrpc-status\x0210"
                      b"\0\x0cgrpc-message\x06busy: ")]
    expect("a message that ends in a space", client.outcome(PLAIN),
           ("unknown", "grpc_ABORTED: busy:"))
    old = Server(lambda request, link: link.send(b"HTTP/1.1 400 -\r\n\r\n") > 0)
    expect("a server of HTTP/1", Client(old.node).outcome(PLAIN),
           ("unknown", "malformed_reply: the server speaks HTTP/1, not gRPC"))
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        expect("a refused connection is a failure",
               client.outcome(PLAIN, port=closed.getsockname()[1]), ("fail", "refused"))


def etcd(directory: str) -> None:
    with socket.socket() as one, socket.socket() as other:
        one.bind(("127.0.0.1", 0))
        other.bind(("127.0.0.1", 0))
        port, peers = one.getsockname()[1], f"http://127.0.0.1:{other.getsockname()[1]}"
    url = f"http://127.0.0.1:{port}"
    client = Client({"node": "n1", "host": "127.0.0.1", "port": port},
                    schema=f"{HERE}/etcd-grpc.proto")
    with subprocess.Popen(["etcd", "--data-dir", f"{directory}/etcd", "--listen-client-urls", url,
                           "--advertise-client-urls", url, "--listen-peer-urls", peers,
                           "--initial-advertise-peer-urls", peers,
                           "--initial-cluster", f"default={peers}"],
                          stderr=subprocess.DEVNULL) as server:
        try:
            while server.poll() is None and "error" in client.ask({"method": "Health/Check"}):
                time.sleep(0.1)
            put = {"method": "KV/Put", "json": {"key": "aw==", "value": "{value|base64}"},
                   "value": "/header/revision"}
            revisions = [client.ask(put, args={"value": value})["result"]["value"]
                         for value in (7, 8, 9)]
            expect("a watch of etcd", client.outcome({
                "method": "Watch/Watch",
                "json": {"create_request": {"key": "aw==", "start_revision": "{first}"}},
                "until": {"/events/-1/kv/mod_revision": "{last}"},
                "value": "/-1/events/-1/kv/value", "decode": "base64"},
                args={"first": revisions[0], "last": revisions[-1]}),
                ("ok", {"value": "9"}))
        finally:
            server.kill()


host.need("etcd")
unruly = Unruly()
WHOLE = [unruly.head(b"200"), (Unruly.DATA, 0, b"\0\0\0\0\2\x10"), (Unruly.DATA, 0, b"\5"),
         (Unruly.HEADERS, 5, b"\0\x0bgrpc-status\x010")]
with host.work_directory() as temporary:
    plain = Peer(METHODS)
    calls(Client(plain.node))
    schemas(temporary, plain)
    tls(temporary)
    resets()
    etcd(temporary)
finish()
