#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The engine sends no request twice, in each situation in which libcurl would: over HTTP/1.1,
HTTP/2 and gRPC, with and without TLS. It keeps its connections, and its memory does not grow."""
import os
import socket
import ssl
import struct
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402
from declared import BUILD, Engine, Server  # noqa: E402

DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY = 0, 1, 3, 4, 7
END_STREAM, END_HEADERS, REFUSED_STREAM, HTTP_1_1_REQUIRED = 1, 4, 7, 13
points: list[bool] = []


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


class Peer(Server):
    """Does what 'acts' says with the next request, and answers all others."""

    def __init__(self, http2: bool, context: ssl.SSLContext | None) -> None:
        self.http2, self.context, self.acts = http2, context, ""
        self.requests: list[bytes] = []
        self.came, self.ended = threading.Event(), threading.Event()
        super().__init__(self.answer)

    def serve(self, link: socket.socket) -> None:
        with suppress(OSError):
            link = self.context.wrap_socket(link, server_side=True) if self.context else link
            (self.serve_frames if self.http2 else super().serve)(link)
        link.close()
        self.ended.set()

    def take(self, request: bytes, link: socket.socket) -> str:
        self.requests.append(request)
        act, self.acts = self.acts, ""
        if act == "reset":
            link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.came.set()
        return act

    def answer(self, request: bytes, link: socket.socket) -> bool:
        if (act := self.take(request, link)) == "unframed":
            link.sendall(b"HTTP/1.0 200 -\r\n\r\n7")
        elif act not in ("close", "reset", "silence"):
            link.sendall(b"HTTP/1.1 %s -\r\nLocation: /\r\nWWW-Authenticate: Basic realm=a\r\n"
                         b"Content-Length: 1\r\n\r\n7" % (act if act.isdigit() else "200").encode())
        return act not in ("close", "reset", "leave", "unframed")

    def serve_frames(self, link: socket.socket) -> None:
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with link.makefile("rb") as stream:
            assert stream.read(24).startswith(b"PRI * HTTP/2.0")
            link.sendall(frame(SETTINGS, 0, 0) + frame(SETTINGS, 1, 0))
            while len(head := stream.read(9)) == 9:
                length, kind, flags, number = struct.unpack(">IBBI", b"\0" + head)
                payload = stream.read(length)
                if kind in (DATA, HEADERS) and flags & END_STREAM and not self.answer_stream(
                        self.take(payload, link), link, number):
                    return

    def answer_stream(self, act: str, link: socket.socket, number: int) -> bool:
        status = (act if act.isdigit() else "200").encode()  # as a literal with an indexed name
        link.sendall({
            "refuse": frame(RST_STREAM, 0, number, struct.pack(">I", REFUSED_STREAM)),
            "downgrade": frame(RST_STREAM, 0, number, struct.pack(">I", HTTP_1_1_REQUIRED)),
            "goaway": frame(GOAWAY, 0, 0, struct.pack(">II", max(number - 2, 0), 0)),
            "close": b"", "reset": b"", "silence": b""}.get(
                act, frame(HEADERS, END_HEADERS, number, b"\x08\x03" + status)
                + frame(DATA, END_STREAM, number, b"7")))
        return act not in ("close", "reset", "leave")


class GrpcPeer(Peer):
    """Answers the health check, which needs no schema."""

    def __init__(self, http2: bool, context: ssl.SSLContext | None) -> None:
        super().__init__(True, context)

    def answer_stream(self, act: str, link: socket.socket, number: int) -> bool:
        if act not in ("", "leave", "unframed", "drain", "retire"):
            return super().answer_stream(act, link, number)
        goaway = frame(GOAWAY, 0, 0, struct.pack(">II", number, 0))
        link.sendall(
            goaway * (act == "drain")
            + frame(HEADERS, END_HEADERS, number, b"\x88\x0f\x10\x10application/grpc")
            + frame(DATA, 0, number, b"\0\0\0\0\2\x08\1")
            + frame(HEADERS, END_HEADERS | END_STREAM, number, b"\0\x0bgrpc-status\x010")
            + goaway * (act == "retire"))
        return act != "leave"


def expect(name: str, got: Any, wanted: Any) -> None:
    points.append(got == wanted)
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}"
          + ("" if points[-1] else f": {got}"))


class Client:
    def __init__(self, peer: Peer, **options: Any) -> None:
        self.peer = peer
        if isinstance(peer, GrpcPeer):
            call = {"method": "Health/Check", "value": "/status"}
            self.value, self.engine = "SERVING", Engine(
                {"capability": "w"}, {**options, "requests": {"w": {"get": call, "put": call}}},
                [f"{BUILD}/ordeal-requests", "grpc"])
            return
        self.value, self.engine = "7", Engine({"capability": "w"}, {
            "user": "a", "password": "b", "http2": peer.http2, **options, "requests": {"w": {
                "get": {"path": "/", "value": "body"},
                "put": {"method": "PUT", "path": "/", "body": "{value}", "value": "body"}}}})

    def ask(self, function: str, act: str = "", **more: Any) -> tuple[str, int]:
        """Returns the outcome, and how many requests the server has got."""
        self.peer.acts, self.peer.requests = act, []
        self.peer.came.clear()
        self.answer = self.engine.respond({
            "id": 1, "function": function, "args": {"value": 5}, "operation": "a1",
            "timeout_ms": 20000, **self.peer.node, **more})
        if "hang_up" in more:
            self.peer.came.wait(20)
        return self.answer["outcome"], len(self.peer.requests)


def once(name: str, peer: Peer, **options: Any) -> None:
    client = Client(peer, **options)
    expect(f"{name}: one connection serves all", ({client.ask("put") for _ in range(5)},
           client.answer.get("result"), peer.accepted), ({("ok", 1)}, {"value": client.value}, 1))
    for act in ("close", "reset", "301", "303", "307", "401", "417", "421",
                *["refuse", "downgrade", "goaway"] * peer.http2):
        expect(f"{name}: {act}", [(client.ask(function, act), client.ask(function))
                                  for function in ("get", "put")],
               [(("unknown", 1), ("ok", 1))] * 2)
    expect(f"{name}: a response that is lost on purpose",
           (client.ask("put", "silence", hang_up=True, timeout_ms=1), client.answer.get("error"),
            client.ask("put")), (("unknown", 1), "timeout", ("ok", 1)))
    expect(f"{name}: a response may end with its connection", client.ask("put", "unframed"),
           ("ok", 1))
    client = Client(peer := type(peer)(peer.http2, peer.context), **options)
    client.ask("put", "leave")
    peer.ended.wait(20)
    expect(f"{name}: a closed idle connection costs nothing", client.ask("put"), ("ok", 1))


def graceful(name: str, peer: GrpcPeer, **options: Any) -> None:
    """The peer leaves the connection open after its GOAWAY."""
    client = Client(peer, **options)
    for count, (act, when) in enumerate((("drain", "before"), ("retire", "after")), 2):
        expect(f"{name}: a graceful GOAWAY {when} the response costs no call",
               (client.ask("put", act), client.ask("put"), peer.accepted),
               (("ok", 1), ("ok", 1), count))


def handshakes(context: ssl.SSLContext, files: Any) -> None:
    for name, option, outcome, words in (
            ("another name", files | {"name": "n2"}, "fail", "not valid for 'n2'"),
            ("an address", files | {"name": "127.0.0.1"}, "fail", "not valid for '127.0.0.1'"),
            ("an unknown authority", {"name": "n1"}, "fail", "self-signed certificate"),
            ("no certificate of the client", {"ca": files["ca"]}, "unknown", "")):
        client = Client(GrpcPeer(True, context), tls=option)
        expect(f"gRPC with TLS: {name}", (client.ask("put"), words in client.answer["error"]),
               ((outcome, 0), True))
    client = Client(GrpcPeer(True, None), tls=files)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        client.ask("put", port=silent.getsockname()[1], timeout_ms=20)
    expect("gRPC with TLS: a silent server", client.answer["outcome"], "fail")


def chunks() -> None:
    client = Client(peer := Peer(False, None), headers={"Transfer-Encoding": "chunked"})
    client.ask("put")
    expect("a declared chunked body", peer.requests[0].partition(b"\r\n\r\n")[2],
           b"1\r\n5\r\n0\r\n\r\n")


def memory(name: str, peer: Peer) -> None:
    def pages_after(count: int) -> int:
        for number in range(count):
            client.ask("put", "" if number % 10 else "close", operation=f"a{number}")
        process = Path(f"/proc/{client.engine.program.pid}")
        return int((process / "statm").read_text().split()[5]) + len(os.listdir(process / "fd"))

    client = Client(peer)
    before = pages_after(200)
    expect(f"{name}: 3,000 more operations need less than 64 more pages or files",
           max(pages_after(3000) - before, 64), 64)


def certificates(directory: str) -> tuple[ssl.SSLContext, Any]:
    """The server demands the client's certificate."""
    cert, key = f"{directory}/cert.pem", f"{directory}/key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=n1",
                    "-addext", "subjectAltName=DNS:n1", "-out", cert, "-keyout", key],
                   check=True, capture_output=True)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=cert)
    context.load_cert_chain(cert, key)
    context.verify_mode = ssl.CERT_REQUIRED
    context.set_alpn_protocols(["h2", "http/1.1"])
    return context, {"ca": cert, "cert": cert, "key": key}


with host.work_directory() as temporary:
    secure, tls = certificates(temporary)
    for version, is_two in ("HTTP/1.1", False), ("HTTP/2", True):
        once(version, Peer(is_two, None))
        once(f"{version} with TLS", Peer(is_two, secure), tls=tls)
    for case in once, graceful:
        case("gRPC", GrpcPeer(True, None))
        case("gRPC with TLS", GrpcPeer(True, secure), tls=tls)
    handshakes(secure, tls)
chunks()
memory("HTTP/1.1", Peer(False, None))
memory("gRPC", GrpcPeer(True, None))
print(f"1..{len(points)}")
sys.exit(not all(points))
