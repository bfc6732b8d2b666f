#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The HTTP client against small correct servers on loopback: interim responses, codings, cookies,
redirects, Retry-After, the limit of size, and operations of several requests."""
import base64
import gzip
import itertools
import json
import os
import sys
import threading
import time
import zlib
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import unquote_plus

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402
from declared import Engine  # noqa: E402

seen: list[Any] = []
points: list[bool] = []
serial = itertools.count(70000000)


class Handler(BaseHTTPRequestHandler):
    """'app' returns a status, a body and header lines, or None after it has written by itself."""

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    app: Callable[[Any], Any]

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        seen.append((self.path, self.headers, time.monotonic()))
        if (reply := Handler.app(self)) is None:
            self.close_connection = True
            return
        status, body, *lines = reply
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.wfile.write("\r\n".join([f"HTTP/1.1 {status} -", f"Content-Length: {len(body)}",
                                      *lines, "", ""]).encode() + body)

    do_POST = do_GET


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
server.handle_error = lambda *_: None
threading.Thread(target=server.serve_forever, daemon=True).start()
NODE = {"node": "n1", "host": "127.0.0.1", "port": server.server_port}
HERE = f"http://127.0.0.1:{server.server_port}"
READ = {"path": "/kv", "value": "/n"}


def client(request: Any, greeting: Any = None, **options: Any) -> Callable[..., Any]:
    protocol = Engine({"capability": "w", "nodes": [NODE], **(greeting or {})},
                      {"requests": {"w": {"f": request}}, **options})

    def ask(app: Any = None, **more: Any) -> Any:
        """Without 'app', the server goes on as it is. A map gives the reply to each path."""
        if app:
            seen.clear()
            Handler.app = app if callable(app) else lambda r: app[r.path]
        got = protocol.respond({"id": 1, "function": "f", "args": {"key": 1}, **NODE,
                                "timeout_ms": 60000, "operation": "a1", **more})
        return {**got, **got.get("result", {}), "paths": [one[0] for one in seen],
                **(seen[-1][1] if seen else {})}
    return ask


def expect(name: str, got: Any, says: str = "", **wanted: Any) -> None:
    points.append(says in got.get("error", "") and all(got.get(k) == v for k, v in wanted.items()))
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}"
          + ("" if points[-1] else f": {got}"))


def framing() -> None:
    def hints(r: Any) -> Any:
        r.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 102 -\r\n\r\n")
        return 200, {"n": 1}

    def raw(head: str, body: bytes = b"", times: int = 1) -> Any:
        def app(r: Any) -> None:
            for part in [f"HTTP/1.1 200 -\r\n{head}\r\n\r\n".encode(), *[body] * times]:
                r.wfile.write(part)
        return app

    ask, text = client(READ), b'{"n": 3}'
    expect("early hints", ask(hints), value=1, paths=["/kv"])
    expect("... leave nothing for the next request", ask({"/kv": (200, {"n": 2})}), value=2)
    for name, coding, body in (
            ("two gzip members", "gzip", gzip.compress(text[:1]) + gzip.compress(text[1:])),
            ("two codings", "deflate, gzip", gzip.compress(zlib.compress(text)))):
        expect(name, ask({"/kv": (200, body, f"Content-Encoding: {coding}")}), value=3)
    expect("a body that ends with its connection", ask(raw("Connection: close", text)), value=3)
    expect("a short body", ask(raw("Content-Length: 9", text)), outcome="unknown", paths=["/kv"])
    chunk = b"100000\r\n" + bytes(2**20) + b"\r\n"
    for name, app in (
            ("a large length", raw(f"Content-Length: {2**40}")),
            ("endless chunks", raw("Transfer-Encoding: chunked", chunk, 1500)),
            ("a gzip bomb", {"/kv": (200, gzip.compress(chunk) * 65, "Content-Encoding: gzip")})):
        expect(name, ask(app), error="over_limit: a response has more than 64 MiB",
               outcome="unknown")
    expect("too many headers", ask({"/kv": (200, {}, *["A: b"] * 200)}), "over_limit: ")
    expect("the client goes on", ask({"/kv": (200, text)}), value=3)


def cookies() -> None:
    ask = client(READ, login={"path": "/auth/login"})
    got = ask({"/kv": (200, {"n": 1}), "/auth/login": (
        200, {}, "Set-Cookie: sid=live; Path=/", "Set-Cookie: sid=; Path=/old; Max-Age=0",
        "Set-Cookie: other=x; Path=/admin", 'Set-Cookie: a="q"; Secure; Domain=example.org')})
    expect("a deleted cookie of another path", {"sent": set(got["Cookie"].split("; "))},
           sent={'a="q"', "sid=live"})
    ask({"/kv": (200, {"n": 1}, "Set-Cookie: sid=x; Expires=Thu, 01 Jan 1970 00:00:01 GMT")})
    expect("an expired cookie", ask(), Cookie='a="q"')
    for line, secrets in (("cart=c-1234567", None), ("cart=other-value", ["other-value"]),
                          ("a=c-1234567", ["c-1234567"]), ("b=c-123456; HttpOnly", ["c-123456"])):
        expect(f"what is secret in {line}",
               ask({"/kv": (200, {"n": "c-1234567"}, f"Set-Cookie: {line}")}), secrets=secrets)


def oauth() -> None:
    for name, decode, tries in ("decodes", unquote_plus, 2), ("does not decode", str, 1):
        def app(r: Any) -> Any:
            if r.path == "/kv":
                return 200, {"n": 1}
            basic = base64.b64decode(r.headers["Authorization"][6:]).decode()
            return (200, {"token": "t"}) if decode(basic) == "shop:a+b" else (401, {})

        got = client(
            READ, user="shop", password="a+b", headers={"Authorization": "Bearer {token}"},
            login={"path": "/token", "form": {"grant_type": "client_credentials"},
                   "captures": {"token": "/token"}})(app)
        expect(f"an OAuth server that {name} the secret", got, value=1,
               paths=["/token"] * tries + ["/kv"])


def redirects() -> None:
    def job(status: int, result: Any, **poll: Any) -> Any:
        return client({"path": "/w", "poll": {"url": "header:Location", **poll}})({
            "/w": (202, {}, "Location: /job"), "/job": (status, {}, "Location: /result"),
            "/result": result}, timeout_ms=60000 if poll.get("fail") or not poll else 500)

    rules = {"until": {"/outcome": "applied"}, "fail": {"/outcome": "rejected"}}
    for status in 302, 303, 307:
        expect(f"a {status} to a rejection", job(status, (200, {"outcome": "rejected"}), **rules),
               "job_failed", outcome="fail")
        expect("... or a success", job(status, (200, {"outcome": "applied"}), **rules),
               outcome="ok")
    expect("a 302 without conditions", job(302, (200, {})), outcome="ok")
    expect("a 303 to a result without the job's fields", job(303, (200, {}), **rules), outcome="ok")
    expect("... or with another state", job(303, (200, {"outcome": "?"}), until=rules["until"]),
           outcome="unknown")
    expect("a declared redirect is not followed", job(302, None, fail=302), outcome="fail")
    expect("a loop", job(302, (302, {}, "Location: /job")), "over_limit: ", outcome="unknown")


def retry_after() -> None:
    for lines in ["Retry-After: 1"], ["Retry-After: Fri, 01 Jan 2021 00:00:01 GMT",
                                      "Date: Fri, 01 Jan 2021 00:00:00 GMT"]:
        ask = client({**READ, "fail": 429})
        ask({"/kv": (429, {}, *lines)})
        got, asked_at = ask(), seen[0][2]
        expect(lines[0], {**got, "waited": seen[1][2] - asked_at >= 1}, waited=True)
    ask = client(READ)
    ask({"/kv": (503, {}, "Retry-After: 3600")})
    expect("an attempt that cannot wait sends nothing", ask(timeout_ms=10), "Retry-After",
           outcome="fail", paths=["/kv"])
    ask = client(READ)
    for value in "soon", "nan", "-1", "Fri, 99 Jan 99999 00:00:01 GMT":
        ask({"/kv": (503, {}, f"Retry-After: {value}")})
        expect(f"Retry-After: {value}", ask(), outcome="unknown", paths=["/kv"] * 2)


def captures() -> None:
    expect("* goes through maps", client({"path": "/kv", "value": "/items/*/n"})(
        {"/kv": (200, {"items": {"a": {"n": 1}, "b": {"n": 2}}})}), value=[1, 2])
    login = [{"path": "/form", "captures": {"csrf": {"value": "body", "match": 'value="(.*?)"'}}},
             {"path": "/in/{csrf}", "captures": {"next": "header:Location"}}, {"path": "{next}"}]
    setup = {"path": "/new", "captures": {
        "url": "header:Location", "id": {"value": "header:Location", "match": r"/(\d+)$"}}}
    site = {"/form": (200, b'<input value="c1">'), "/in/c1": (302, {}, "Location: home?a=%2F"),
            "/in/home?a=%2F": (200, {}), "/new": (201, {}, f"Location: {HERE}/w/7"),
            "/w/7/n?id=7": (200, {"n": 1})}
    request = {"path": "{url}/n", "query": {"id": "{id}"}, "value": "/n"}
    expect("captures are cut and followed", client(request, login=login, setup=setup)(site),
           value=1, paths=list(site))
    for location, says in ("/w/x", "does not match"), ("http://other.invalid/7", "not followed"):
        expect(says, client(request, setup=setup)({"/new": (201, {}, f"Location: {location}")}),
               says, outcome="fail", misread=True, paths=["/new"])


CHECKOUT = [{"method": "POST", "path": "/carts", "captures": {"cart": "/id"}, "refused": 409},
            {"method": "POST", "path": "/pay/{cart}", "effect": True, "refused": 402, "fail": 429,
             "captures": {"order": "header:Location"}},
            {"path": "{order}", "value": "/code"}]


def shop(**replies: Any) -> Any:
    def app(r: Any) -> Any:
        if (name := r.path.split("/")[1]) in replies:
            return replies[name]
        number = next(serial)
        return {"carts": (201, {"id": number}, f"Set-Cookie: session=s{number}"),
                "pay": (201, {}, "Location: /orders/1"), "orders": (200, {"code": "A"})}[name]
    return app


def steps(directory: str) -> None:
    ask = client(CHECKOUT, headers={"Key": "{operation}"})
    got = ask(shop())
    cart = got["paths"][1].removeprefix("/pay/")
    expect("a checkout", got, result={"code": "ok", "value": "A"}, Cookie=f"session=s{cart}",
           secrets=[f"s{cart}"], Key=None)
    expect("only its effect has the operation's key", {"keys": [
        one[1]["Key"] == "a1" for one in seen[:2]], "first": bool(seen[0][1]["Key"])},
        keys=[False, True], first=True)
    for name, replies, count, wanted in (
            ("a lost cart", {"carts": None}, 1, {"outcome": "fail", "Cookie": None}),
            ("a 500 before the effect", {"carts": (500, {})}, 1, {"outcome": "fail"}),
            ("a 400 before it", {"carts": (400, {})}, 1, {"outcome": "fail", "misread": True}),
            ("an error inside a 200", {"carts": (200, {"errors": [1]})}, 1, {"outcome": "fail"}),
            ("a refusal before it", {"carts": (409, {})}, 1, {"result": {"code": "refused"}}),
            ("a lost effect", {"pay": None}, 2, {"outcome": "unknown"}),
            ("a failed effect", {"pay": (429, {})}, 2, {"outcome": "fail"}),
            ("a refused effect", {"pay": (402, {})}, 2, {"result": {"code": "refused"}}),
            ("a 429 after it", {"orders": (429, {})}, 3, {"outcome": "unknown", "misread": None}),
            ("a 404 after it", {"orders": (404, {})}, 3, {"outcome": "unknown", "misread": True}),
            ("a lost result", {"orders": None}, 3, {"outcome": "unknown"})):
        expect(name, {**ask(shop(**replies)), "count": len(seen)}, count=count, **wanted)
    one, other = (client(CHECKOUT, {"session": directory, "retried": True}) for _ in range(2))
    first = one(shop(pay=None))
    expect("another client's retry repeats only the effect", other(shop()), value="A",
           paths=[first["paths"][1], "/orders/1"], Cookie=first["Cookie"])
    expect("another operation has its own cart",
           {"first": other(shop(), operation="a2")["paths"][0]}, first="/carts")

    def race(*operations: str, **more: Any) -> list[str]:
        """The first cart is slow."""
        def app(r: Any) -> Any:
            if len(seen) == 1:
                begun.set()
                time.sleep(0.3)
                seen.append(("/done",))
            return shop()(r)

        begun, Handler.app, seen[:] = threading.Event(), app, []
        with ThreadPoolExecutor() as pool:
            pool.submit(one, operation=operations[0], **more)
            begun.wait()
            pool.submit(other, operation=operations[1], **more)
        return [entry[0].split("/")[1] for entry in seen if "orders" not in entry[0]]

    expect("concurrent attempts share one cart", {"sent": race("a3", "a3")},
           sent=["carts", "done", "pay", "pay"])
    expect("rivals in a burst wait for each other", {"last": race("a4", "a5", write_at_ns=1)[-2:]},
           last=["pay", "pay"])


framing()
cookies()
oauth()
redirects()
retry_after()
captures()
with host.work_directory() as temporary:
    steps(temporary)
print(f"1..{len(points)}")
sys.exit(not all(points))
