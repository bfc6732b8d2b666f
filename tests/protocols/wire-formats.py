#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""HTTP and RESP on drawn messages that arrive in drawn pieces. http.client says what a response
holds. No message that is cut short or damaged may pass for another outcome. The laws of HTTP hold
for the engine of declared requests, and for the client that etcd and S3 use."""
import http.client
import io
import os
import random
import socket
import struct
import sys
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/systems/protocols")
import resp  # noqa: E402
from declared import Engine  # noqa: E402
from web import WebClient  # noqa: E402

SEED = int(os.environ.get("ORDEAL_SEED", "1"))
CASES = 200
rng = random.Random(SEED)


class Link:
    """A socket that has these bytes to give, and then ends."""

    def __init__(self, data: bytes, end: type[Exception] | None = None) -> None:
        self.data, self.end, self.sent, self.closed = data, end, b"", False
        self.rng = random.Random(rng.random())

    def recv(self, most: int) -> bytes:
        if not self.data and self.end:
            raise self.end
        count = min(most, self.rng.choice((1, 7, 100, most)))
        piece, self.data = self.data[:count], self.data[count:]
        return piece

    def sendall(self, data: bytes) -> None:
        self.sent += data

    def makefile(self, _mode: str) -> io.BytesIO:
        return io.BytesIO(self.data)

    def settimeout(self, _seconds: float) -> None:
        pass

    def close(self) -> None:
        self.closed = True


class Library(WebClient):
    def attempt(self, function: str, args: Any) -> Any:
        response = self.send(function, args["path"], args["body"], args["headers"])
        self.facts["http_status"] = response.status
        return {"body": as_text(response.body),
                **{name: response.headers.get(name) for name in args["read"]}}


def by_library(question: Any) -> Any:
    return library.respond(question)


def by_engine(question: Any) -> Any:
    args = question["args"]
    values = list(args["headers"].values())
    return engine.respond(question | {
        "args": {f"h{at}": value for at, value in enumerate(values)}, "request": {
            "method": question["function"], "path": args["path"], "ok": list(range(200, 600)),
            "headers": {name: f"{{h{at}}}" for at, name in enumerate(args["headers"])},
            "result": {"body": "body", **{name: f"header:{name}" for name in args["read"]}},
            **({} if args["body"] is None else {"body": args["body"].decode()})}})


listener = socket.create_server(("127.0.0.1", 0))
NODE = {"node": "n1", "host": "127.0.0.1", "port": listener.getsockname()[1]}
library, engine, client = Library({}, {}), Engine({}, {"requests": {}}), by_engine


def as_text(body: bytes) -> str:
    return body.decode(errors="replace").strip(" \t\n\v\f\r\x1c\x1d\x1e\x1f")


def play(link: Link, peers: list[socket.socket]) -> None:
    """Gives the link's bytes to one connection, and ends as the link does."""
    peers.append(peer := listener.accept()[0])
    with suppress(OSError), peer:
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while b"\r\n\r\n" not in link.sent and (more := peer.recv(1 << 16)):
            link.sent += more
        while link.data:
            peer.sendall(link.recv(1 << 16))
        if link.end is ConnectionResetError:
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        while link.end is TimeoutError and (more := peer.recv(1 << 16)):
            link.sent += more


def fetch(link: Link, method: str = "GET", path: str = "/", body: bytes | None = None,
          read: Any = (), waits: bool = True, **headers: str) -> Any:
    """Returns the client's answer. Unless it 'waits', it hangs up after its request, and the server
    ends only when the client has closed the connection."""
    peers: list[socket.socket] = []
    (server := threading.Thread(target=play, args=(link, peers))).start()
    answer = client({"id": 1, "function": method, "operation": "a1", **NODE,
                     "timeout_ms": 60000 if waits else 2, "hang_up": not waits,
                     "args": {"path": path, "body": body, "headers": headers, "read": read}})
    if answer["outcome"] == "fail" and client is by_engine:  # it has not even connected
        socket.create_connection(listener.getsockname()).close()
    with suppress(OSError):
        if waits and link.end is TimeoutError:
            peers[0].shutdown(socket.SHUT_RDWR)
    server.join()
    return answer


def draw_response(framing: str) -> bytes:
    body = rng.randbytes(rng.choice((0, 1, 30, 700)))
    lines = [f"HTTP/1.{rng.choice('011')} {rng.choice((200, 201, 404, 503))}"
             + rng.choice(("", " ", " Quite OK")),
             *(f"{rng.choice(('Set-Cookie', 'set-cookie', 'ETag'))}:{rng.choice(('', ' ', '  '))}"
               f"{rng.choice(('', 'a=b; c', 'é: 1'))}" for _ in range(rng.randrange(4)))]
    if framing == "length":
        lines.append(f"{rng.choice(('Content-Length', 'content-length'))}: {len(body)}")
    if framing == "chunks":
        lines.append(f"Transfer-Encoding: {rng.choice(('chunked', 'Chunked'))}")
        step = rng.randrange(1, 300)
        body = b"".join(b"%X%s\r\n%s\r\n" % (len(one), rng.choice((b"", b";a=b")), one)
                        for one in (body[at:at + step] for at in range(0, len(body), step)))
        body += b"0\r\n" + rng.choice((b"", b"Trailer: 1\r\n")) + b"\r\n"
    return rng.choice(("\r\n", "\n")).join([*lines, "", ""]).encode("latin-1") + body


def responses_read_as_in_http_client() -> None:
    data = draw_response(rng.choice(("length", "chunks", "close")))
    data = rng.choice((b"", b"HTTP/1.1 100 Continue\r\n\r\n")) + data
    wanted = http.client.HTTPResponse(Link(data))
    wanted.begin()
    headers = {name: wanted.headers[name] for name in ("set-cookie", "ETAG")
               if name in wanted.headers}
    got = fetch(Link(data), read=list(headers))
    assert (got.get("http_status"), got.get("result")) == (
        wanted.status, {"body": as_text(wanted.read()), **headers}), (data, got)


def a_cut_response_is_indeterminate() -> None:
    data = draw_response(framing := rng.choice(("length", "chunks", "close")))
    whole = data.rindex(b"0\r\n") + 3 if framing == "chunks" else len(data)
    ends = (ConnectionResetError, TimeoutError, *[None] * (framing != "close"))
    link = Link(cut := data[:rng.randrange(whole)], rng.choice(ends))
    assert fetch(link, waits=link.end is not TimeoutError)["outcome"] == "unknown", (cut, link.end)
    assert link.sent.count(b"GET") == 1


def a_damaged_response_is_no_failure() -> None:
    data = bytearray(draw_response(rng.choice(("length", "chunks"))))
    for _ in range(3):
        data[rng.randrange(len(data))] = rng.choice(b"\0\r\n :-9\xb2\xff")
    assert fetch(Link(bytes(data)))["outcome"] != "fail", data


def conflicting_lengths_are_malformed() -> None:
    lengths, whole = rng.choice(((["1", "3"], False), (["3", "1"], False), (["1, 3"], False),
                                 (["3x"], False), (["-3"], False), (["3", "3"], True)))
    head = "".join(f"Content-Length: {one}\r\n" for one in lengths)
    got = fetch(Link(f"HTTP/1.1 200 -\r\n{head}\r\n123".encode()))
    assert got.get("result") == {"body": "123"} if whole else (
        got["outcome"], got["error"]) == ("unknown", "malformed_reply"), (lengths, got)


def in_order(request: bytes) -> Any:
    head, _, body = request.partition(b"\r\n\r\n")
    first, *lines = head.split(b"\r\n")
    return first, sorted(line.replace(b"host:", b"Host:").rstrip() for line in lines), body


def requests_are_those_of_http_client() -> None:
    method, body = rng.choice(("GET", "PUT", "DELETE")), rng.choice((None, b"", b"a\r\nb"))
    headers = {name: rng.choice(("", "1", "é; a=b")) for name in rng.sample(
        ("host", "Accept-Encoding", "Content-Length", "Cookie", "X-A"), rng.randrange(4))}
    theirs = http.client.HTTPConnection(*listener.getsockname())
    theirs.sock = Link(b"")
    theirs.request(method, "/a?b=%20", body, headers)
    fetch(link := Link(b"", TimeoutError), method, "/a?b=%20", body, (), False, **headers)
    assert in_order(link.sent) == in_order(theirs.sock.sent), (link.sent, theirs.sock.sent)


def a_line_break_sends_nothing() -> None:
    bad = rng.choice(("a\r\nB: c", "a\nb", "a\r", "a\r\n"))
    path, headers = rng.choice(((f"/{bad}", {}), ("/", {"A": bad}), ("/", {bad: "a"})))
    assert fetch(link := Link(b""), "GET", path, **headers)["outcome"] == "fail" and not link.sent


def a_response_without_a_body_is_not_awaited() -> None:
    method, status = rng.choice((("HEAD", 200), ("GET", 204), ("GET", 304)))
    link = Link(b"HTTP/1.1 %d -\r\nContent-Length: 5\r\n\r\n" % status, TimeoutError)
    assert fetch(link, method)["result"] == {"body": ""}


def a_stream_is_read_as_it_arrives() -> None:
    link = Link(b"HTTP/1.1 200 -\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\n\nb\r\n",
                TimeoutError)
    (server := threading.Thread(target=play, args=(link, []))).start()
    library.request, library.deadline, library.hang_up_s = NODE, time.monotonic() + 20, None
    with closing(connection := library.connect()):
        assert next(library.begin(connection, "GET", "/", None, {})) == b"a\n"
    server.join()


def http2_is_named() -> None:
    assert "HTTP/2" in fetch(Link(b"\0\0\6\4\0\0\0\0\0\0\5\0\0@\0", TimeoutError))["error"]


def draw_value(depth: int = 0) -> tuple[Any, bytes]:
    text, number = rng.choice(("", "é\r\n$1", "x" * 300)), rng.randrange(-2**63, 2**63)
    items = [draw_value(depth + 1) for _ in range(rng.randrange(4) if depth < 3 else 0)]
    return rng.choice((
        ("OK", b"+OK\r\n"), (number, b":%d\r\n" % number), (None, b"$-1\r\n"), (None, b"*-1\r\n"),
        (text, b"$%d\r\n%s\r\n" % (len(text.encode()), text.encode())),
        ([one for one, _ in items], b"*%d\r\n" % len(items) + b"".join(one for _, one in items))))


def replies_of_redis_are_read_in_turn() -> None:
    (first, one), (second, two) = draw_value(), draw_value()
    server = resp.Connection(link := Link(one + b"-LOADING wait\r\n" + two))
    assert server.call("SET", "é", -5) == first
    assert link.sent == b"*3\r\n$3\r\nSET\r\n$2\r\n\xc3\xa9\r\n$2\r\n-5\r\n"
    assert raises(resp.Refusal, server.reply) and server.reply() == second and not link.closed


def a_cut_reply_of_redis_ends_the_connection() -> None:
    data = draw_value()[1]
    link = Link(rng.choice((data[:rng.randrange(len(data))], b"?" + data, b"*1\r\n" * 2000)))
    assert raises(OSError, resp.Connection(link).reply) and link.closed, data


def raises(kind: type[Exception], call: Callable[[], Any]) -> bool:
    try:
        call()
    except kind:
        return True
    return False


def main() -> int:
    global client
    shared = [responses_read_as_in_http_client, a_cut_response_is_indeterminate,
              a_damaged_response_is_no_failure, conflicting_lengths_are_malformed,
              requests_are_those_of_http_client, a_line_break_sends_nothing,
              a_response_without_a_body_is_not_awaited]
    laws = [*((law, by_engine) for law in (*shared, http2_is_named)),
            *((law, by_library) for law in (*shared, a_stream_is_read_as_it_arrives,
                                            replies_of_redis_are_read_in_turn,
                                            a_cut_reply_of_redis_ends_the_connection))]
    failed = False
    for number, (law, client) in enumerate(laws, 1):
        try:
            for _ in range(CASES):
                law()
            print(f"ok {number} - {law.__name__}, {client.__name__}")
        except Exception as error:
            print(f"not ok {number} - {law.__name__}, {client.__name__}, seed {SEED}: "
                  f"{error!r:.500}")
            failed = True
    print(f"1..{len(laws)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
