#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The parsers of HTTP and RESP on drawn messages that arrive in drawn pieces. http.client says
what a response holds. No message that is cut short or damaged may pass for another outcome."""
import http.client
import io
import os
import random
import sys
from collections.abc import Callable
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/systems/protocols")
import resp  # noqa: E402
from attempt import Failed, Indeterminate  # noqa: E402
from web import WebClient  # noqa: E402

SEED = int(os.environ.get("ORDEAL_SEED", "1"))
CASES = 500
rng = random.Random(SEED)


class Link:
    """A socket that has these bytes to give, and then ends."""

    def __init__(self, data: bytes, end: type[Exception] | None = None) -> None:
        self.data, self.end, self.sent, self.closed = data, end, b"", False

    def recv(self, most: int) -> bytes:
        if not self.data and self.end:
            raise self.end
        count = min(most, rng.choice((1, 7, 100, most)))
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


def fetch(link: Link, method: str = "GET", path: str = "/", body: bytes | None = None,
          **headers: str) -> Any:
    """Returns the response, or the exception that is its outcome."""
    client = WebClient({}, {})
    client.request = {"node": "n1", "host": "10.0.0.1", "port": 80}
    client.dial = lambda *_: link
    try:
        return client.send(method, path, body, headers)
    except (Failed, Indeterminate) as outcome:
        return outcome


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
    got = fetch(Link(data))
    assert (got.status, got.body) == (wanted.status, wanted.read()), data
    for name in "set-cookie", "ETAG":
        assert got.headers.get_all(name) == wanted.headers.get_all(name), data
        assert got.headers.get(name) == wanted.headers.get(name), data


def a_cut_response_is_indeterminate() -> None:
    data = draw_response(framing := rng.choice(("length", "chunks", "close")))
    whole = data.rindex(b"0\r\n") + 3 if framing == "chunks" else len(data)
    ends = (ConnectionResetError, TimeoutError, *[None] * (framing != "close"))
    link = Link(data[:rng.randrange(whole)], rng.choice(ends))
    assert isinstance(fetch(link), Indeterminate) and link.closed, data
    assert link.sent.count(b"GET") == 1


def a_damaged_response_is_no_failure() -> None:
    data = bytearray(draw_response(rng.choice(("length", "chunks"))))
    for _ in range(3):
        data[rng.randrange(len(data))] = rng.choice(b"\0\r\n :-9\xb2\xff")
    assert not isinstance(fetch(Link(bytes(data))), Failed), data


def requests_are_those_of_http_client() -> None:
    method, body = rng.choice(("GET", "PUT", "DELETE")), rng.choice((None, b"", b"a\r\nb"))
    headers = {name: rng.choice(("", "1", "é; a=b")) for name in rng.sample(
        ("host", "Accept-Encoding", "Content-Length", "Cookie", "X-A"), rng.randrange(4))}
    theirs = http.client.HTTPConnection("10.0.0.1:80")
    theirs.sock = Link(b"")
    theirs.request(method, "/a?b=%20", body, headers)
    fetch(link := Link(b""), method, "/a?b=%20", body, **headers)
    assert link.sent == theirs.sock.sent, link.sent


def a_line_break_sends_nothing() -> None:
    bad = rng.choice(("a\r\nB: c", "a\nb", "a\r", "a\r\n"))
    path, headers = rng.choice(((f"/{bad}", {}), ("/", {"A": bad}), ("/", {bad: "a"})))
    assert isinstance(fetch(link := Link(b""), "GET", path, **headers), Failed) and not link.sent


def a_response_without_a_body_is_not_awaited() -> None:
    method, status = rng.choice((("HEAD", 200), ("GET", 204), ("GET", 304)))
    link = Link(b"HTTP/1.1 %d -\r\nContent-Length: 5\r\n\r\n" % status, TimeoutError)
    assert fetch(link, method).body == b"" and not link.closed


def http2_is_named() -> None:
    assert "HTTP/2" in str(fetch(Link(b"\0\0\6\4\0\0\0\0\0\0\5\0\0@\0", TimeoutError)))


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
    laws = [responses_read_as_in_http_client, a_cut_response_is_indeterminate,
            a_damaged_response_is_no_failure, requests_are_those_of_http_client,
            a_line_break_sends_nothing, a_response_without_a_body_is_not_awaited, http2_is_named,
            replies_of_redis_are_read_in_turn, a_cut_reply_of_redis_ends_the_connection]
    failed = False
    for number, law in enumerate(laws, 1):
        try:
            for _ in range(CASES):
                law()
            print(f"ok {number} - {law.__name__}")
        except Exception as error:
            print(f"not ok {number} - {law.__name__}, seed {SEED}: {error!r:.500}")
            failed = True
    print(f"1..{len(laws)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
