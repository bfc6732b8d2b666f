# SPDX-License-Identifier: Apache-2.0
"""probe.py ADDRESS PORT: checks on a node what callers of the downstream service see."""
from __future__ import annotations

import json
import os
import socket
import sys
from collections.abc import Iterable
from http.client import HTTPConnection

ADDRESS, PORT = sys.argv[1], int(sys.argv[2])
FORM = "application/x-www-form-urlencoded"
kept = HTTPConnection("127.0.0.1", PORT, timeout=30)


def call(body: bytes | Iterable[bytes], key: str = "", kind: str = "application/json",
         path: str = "/probe?sig=in-query", method: str = "POST") -> tuple[int, dict[str, str]]:
    kept.request(method, path, body,
                 {"content-type": kind, "IDEMPOTENCY-KEY": key, "Authorization": "in-header"})
    response = kept.getresponse()
    return response.status, json.load(response)


def of(job: object, **more: str) -> bytes:
    return json.dumps({**more, "meta": {"job": job}}).encode()


first = call(of("a"), "k")
assert first == (201, {"id": "ch_1", "for": "a"}), first
assert call(of("a"), "k") == first
assert call(of("b"), "k")[0] == 422
assert call(of("a"), "k", path="/mail") == (201, {"id": "ch_4", "for": "a"})
assert call(b"x=1&meta%5Bjob%5D=c+%22d", kind=FORM)[1]["for"] == 'c "d'
assert call(of("e"), kind=FORM)[1]["for"] == "e"
assert call(b'--cut\r\nContent-Disposition: form-data; name="meta[job]"\r\n\r\nf\r\n--cut--\r\n',
            kind="multipart/form-data; boundary=cut")[1]["for"] == "f"
assert call(iter([of("g")[:5], of("g")[5:]]))[1]["for"] == "g"
assert call(of("h", note=os.environ["API_SECRET"], Password="in-field", pad="x" * 10**6))[0] == 201
assert call(of("read"), method="GET")[0] == 200
paid = call(of("j", amount="5", to="é"), "j")
assert call(b"to=%C3%A9&meta%5Bjob%5D=j&amount=5", "j", FORM) == paid
assert call(' {"meta": {"job": "j"}, "to": "é", "amount": 5.0, "sentAt": 1}'.encode(), "j") == paid
assert call(b"", method="GET", path="/probe/j") == (200, paid[1])
assert call(b"", method="GET", path="/probe?limit=1&reference=job-j") == (200, paid[1])
assert call(b"", method="GET", path="/probe/unpaid")[0] == 404

with socket.create_connection(("127.0.0.1", PORT)) as cut:
    cut.sendall(b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 99\r\n\r\n" + of("cut"))
assert socket.socket().connect_ex((ADDRESS, PORT)) != 0, "it listens beyond the loopback"
with socket.create_connection(("127.0.0.1", PORT + 1), 30) as stranger:
    stranger.sendall(stranger.recv(32, socket.MSG_WAITALL))
    assert stranger.recv(1) == b"", "the relay accepts a wrong password"
assert call(of("a"), "k") == first
