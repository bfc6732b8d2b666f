#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Attempts of several HTTP requests, against scripted responses: sessions, pages, polling and
versions. No socket is opened."""
import gzip
import json
import os
import random
import subprocess
import sys
import uuid
from typing import Any
from urllib.parse import parse_qsl

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402
from declared import BUILD, OPTIONS  # noqa: E402

os.environ["KEY"] = "k{key}&"
NODES = [{"node": f"n{n}", "host": f"10.77.0.1{n}", "port": 80} for n in (1, 2)]
SET = {"read": {"value": "numbers", "grows": True}}
points: list[bool] = []


class Indeterminate(Exception):
    """A request gets no response."""


class Failed(Indeterminate):
    """It was not even sent."""


class Client:
    """The engine in scripted-requests.c, which serves one client after another."""

    idle: list[Any] = []

    def __init__(self, requests: Any, greeting: Any = None, **options: Any) -> None:
        self.program = self.idle.pop() if self.idle else subprocess.Popen(
            [f"{BUILD}/scripted-requests"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True)
        self.talk({"capability": "w", "nodes": NODES, **(greeting or {}),
                   "options": {**OPTIONS, "requests": {"w": requests}, **options}})

    def __del__(self) -> None:
        self.program.stdin.write("\n")
        self.idle.append(self.program)

    def talk(self, message: Any) -> Any:
        self.program.stdin.write(json.dumps(message) + "\n")
        self.program.stdin.flush()
        return json.loads(self.program.stdout.readline())

    def reply(self, sent: Any) -> Any:
        """The last response of the script repeats."""
        self.seen |= {**sent["headers"], "body": sent["body"] and sent["body"].encode("latin-1"),
                      "to": sent["to"], "paths": [*self.seen["paths"], sent["send"]]}
        step = self.script.pop(0) if len(self.script) > 1 else self.script[0]
        if isinstance(step, Exception):
            return {"error": str(step), "definite": isinstance(step, Failed)}
        status, text, *more = step if isinstance(step, tuple) else (200, step)
        return {"status": status,  # no header with a NUL gets past a transport
                "headers": [(name, one.replace("\0", "")) for name, one in dict(*more).items()],
                "body": list(text if type(text) is bytes else json.dumps(text).encode())}

    def respond(self, question: Any) -> Any:
        said = self.talk(question)
        while "send" in said:
            said = self.talk(self.reply(said))
        return said

    def ask(self, function: str, *script: Any, timeout_ms: int = 60000, **args: Any) -> Any:
        self.script, self.seen = list(script), {"paths": []}
        response = self.respond({
            "id": 1, "function": function, "args": {"key": 1, "value": 5, **args}, **NODES[0],
            "timeout_ms": timeout_ms, **({} if function == "read" else {"operation": "a1"})})
        return {**self.seen, **response, **response.get("result", {})}


def expect(name: str, got: Any, says: str = "", **wanted: Any) -> None:
    points.append(says in got.get("error", "") and all(got.get(k) == v for k, v in wanted.items()))
    print(f"{'ok' if points[-1] else 'not ok'} {len(points)} - {name}"
          + ("" if points[-1] else f": {got}"))


def sessions(directory: str) -> None:
    one, other = (Client(
        {"add": {"path": "/w/{wallet}"}}, {"session": directory},
        login={"path": "/login", "json": {"password": "x"}, "captures": {"token": "/jwt"}},
        setup={"each": "key", "path": "/w", "captures": {"wallet": "/id"}},
        headers={"Authorization": "Bearer {token}"}) for _ in range(2))
    expect("a wrong password", one.ask("add", (401, {})), "login: http_401", outcome="fail",
           http_status=401, Authorization=None)
    expect("a wrong place", one.ask("add", {"token": "t"}), "which has /token", misread=True,
           exchange=[["POST /login", "200"]])
    expect("... still hides the token, also behind a filter", {"missing": {"t", "dA==", "dA%3D%3D"}
           - set(one.ask("add", {"token": "t"})["secrets"])}, missing=set())
    expect("... and other credentials", {"missing": {"k", "r"} - set(
        one.ask("add", {"user": {"key": "k"}, "refresh": "r"})["secrets"])}, missing=set())
    expect("a lost login", one.ask("add", Indeterminate("timeout")), outcome="fail")
    expect("login, setup, request",
           one.ask("add", (200, {"jwt": "t1"}, {"Set-Cookie": "s=c1; Path=/"}), {"id": 7}, {}),
           paths=["/login", "/w", "/w/7"], Authorization="Bearer t1", Cookie="s=c1")
    expect("another client shares both", other.ask("add", {}), paths=["/w/7"], Cookie="s=c1")
    expect("another key", other.ask("add", {"id": 8}, {}, key=2), paths=["/w", "/w/8"])
    expect("a 401 renews", one.ask("add", (401, {}), {"jwt": "t2"}, {}), outcome="ok",
           paths=["/w/7", "/login", "/w/7"])
    expect("... once for all", other.ask("add", (401, {}), {}), paths=["/w/7"] * 2,
           Authorization="Bearer t2")
    expect("a constant 401", one.ask("add", (401, {}), {"jwt": "t3"}, (401, {})), "after a login")
    expect("the shared session has expired too",
           other.ask("add", (401, {}), (401, {}), {"jwt": "t4"}, {}), Authorization="Bearer t4")
    expect("a repeated id among others is the server's doing",
           other.ask("add", {"id": 8}, {}, key=3), outcome="ok")
    expect("a new cookie", one.ask("add", (200, {}, {"Set-Cookie": "s=c2"})), secrets=["c2"])
    expect("a lost write", one.ask("add", Indeterminate("reset")), outcome="unknown", Cookie="s=c2")


def constant_captures(directory: str) -> None:
    os.mkdir(directory)
    one, other = (Client(
        {"add": {"path": "/{wallet}"}, "put": {"path": "/{wallet}/{key}"}}, {"session": directory},
        setup={"each": "key", "path": "/w", "captures": {"wallet": "/id"}}) for _ in range(2))
    one.ask("add", {"id": 7})
    expect("one id for all keys", other.ask("add", {"id": 7}, key=2), "the same wallet",
           outcome="fail", misread=True, paths=["/w"])
    expect("... is harmless beside the key", other.ask("put", {}, key=2), outcome="ok")
    expect("a setup that issues a token hides its keys too", {"missing": {"t", "k"} - set(
        one.ask("add", {"id": 8, "token": "t", "key": "k"}, key=3)["secrets"])}, missing=set())
    expect("... and is checked once ids differ", other.ask("add", {}, key=2), paths=["/7"])


def lister(path: str = "/l", functions: Any = SET, **keys: Any) -> Client:
    return Client({"read": {"path": path, "value": "/v", **keys}}, {"functions": functions})


def digests() -> None:
    status = {"path": "/", "role": "/role", "commit": "/commit", "digest": "/hash"}
    said = {"role": "leader", "commit": 9}
    client = Client({}, status=status)
    expect("a digest", client.ask("status", said | {"hash": "a1"}), commit=9, digest="a1")
    expect("of 64 bits", client.ask("status", said | {"hash": 2**64 - 1}), digest=str(2**64 - 1))
    for none in {}, {"hash": None}, {"hash": ""}:
        expect("a node that has none yet", client.ask("status", said | none),
               outcome="ok", commit=9, digest="")
    client = Client({}, status=status | {"applied": "/at"})
    expect("at an earlier position", client.ask("status", said | {"hash": "a1", "at": "7"}),
           commit=9, applied=7, digest="a1")


def pages() -> None:
    client = lister("/l?after={cursor}", next={"cursor": "/next"})
    expect("a cursor", client.ask("read", {"v": [1], "next": "a+"}, {"v": [2], "next": None}),
           value=[1, 2], paths=["/l", "/l?after=a%2B"], snapshot=None)
    expect("an ignored cursor", client.ask("read", {"v": [1], "next": "a"}), "same page")
    expect("a wrong place", client.ask("read", {"v": [1], "nextToken": "a"}), "/nextToken shows")
    expect("a misspelt place shows in an empty list",
           lister("/l?o={offset}", next={"offset": 0, "while": "/hasMore"}).ask(
               "read", {"v": [], "has_more": False}), "did you mean /has_more?")
    expect("a page that fails", client.ask("read", {"v": [1], "next": "a"}, (500, {})), value=None)
    expect("no items", client.ask("read", *({"v": [], "next": n} for n in range(1, 99))), "empty")
    expect("no end", client.ask("read", *({"v": [n], "next": n} for n in range(1, 1100))), "1000")
    expect("an offset; only a repeat on a later page is dropped",
           lister("/l?o={offset}", next={"offset": 0}).ask(
               "read", {"v": [3, 3, 2]}, {"v": [2, 1]}, {"v": []}),
           value=[3, 3, 2, 1], paths=["/l?o=0", "/l?o=3", "/l?o=5"])
    expect("... unless it has another id", lister(
        "/l?p={page}", next={"page": 1}, value="/*/n").ask(
            "read", [{"id": 1, "n": 7}], [{"id": 2, "n": 7}], (404, {})), value=[7, 7])
    client = lister(next="header:Link")
    for link, node in (("?p=2", "n1"), ("http://n2/l?p=2", "n2"), ("//10.77.0.12:80/l?p=2", "n2"),
                       ("http://localhost:3000/l?p=2", "n1"), ("http://n2.invalid/l?p=2", "")):
        got = client.ask("read", (200, {"v": [1]}, {"Link": f'</>;rel=up, <{link}>; rel="next"'}),
                         {"v": [2]})
        expect(f"Link: {link}", got, "" if node else "not followed", to=node or "n1",
               paths=["/l", "/l?p=2"][:1 + bool(node)])
    client, first = lister(functions={}, next="/next"), {"v": [1], "next": "/2"}
    expect("pages of a list that may shrink", client.ask("read", *[first, {"v": [1]}] * 2),
           value=[1, 1], snapshot=False)
    expect("... that differ", client.ask("read", first, {"v": [2]}, first, {"v": [3]}),
           outcome="fail")


def polling() -> None:
    accepted = 202, {"id": 9}, {"Location": "/job"}
    client = Client({"add": {"path": "/a", "poll": "header:Location", "fail": 404, "value": "/id"}})
    expect("a job", client.ask("add", accepted, (202, {}), (503, {}), {}), value=9,
           paths=["/a", "/job", "/job", "/job"])
    expect("no job", client.ask("add", {"id": 1}), value=1, paths=["/a"])
    expect("a 303", client.ask("add", accepted, (303, {}, {"Location": "/r"}), {"id": 4}), value=4)
    expect("a lost job", client.ask("add", accepted, (404, {})), outcome="unknown", misread=True,
           transient=False)
    expect("a job that is stored late", client.ask("add", accepted, (404, {}), {}), outcome="ok")
    for step in {"ready": False}, Failed("refused"), {"status": "running"}, {"error": "no disk"}:
        expect(f"a poll that gets {step}", client.ask("add", accepted, step), outcome="unknown")
    expect("a job without end", client.ask("add", accepted, timeout_ms=50), "did not end",
           transient=True)
    client = Client({"add": {"path": "/a", "poll": {
        "path": "/v1/{job|path}", "captures": {"job": "/name"}, "until": "/done", "fail": "/error",
        "refused": {"/done": True, "/error/code": 6}}}})
    begun = {"name": "ops/1"}
    expect("a job behind a 200", client.ask("add", begun, begun, {"done": True}), code="ok",
           paths=["/a", "/v1/ops/1", "/v1/ops/1"])
    expect("... without its name", client.ask("add", {"id": 1}), "no /name", outcome="unknown")
    expect("... that fails", client.ask("add", begun, {"done": True, "error": "x"}), again=False)
    expect("... or refuses", client.ask("add", begun, {"done": True, "error": {"code": 6}}),
           code="refused")


def versions() -> None:
    put = {"path": "/w", "headers": {"If-Match": "{version}"}, "mismatch": 412}
    client = Client({"read": {"path": "/r", "value": "/v", "version": "/n", "absent": 404},
                     "cas": put, "write": put})
    old, new, refusal = {"v": 1, "n": 10}, {"v": 2, "n": 11}, (412, {})
    expect("no old version", client.ask("cas", old, expected=0), compared="client", paths=["/r"])
    expect("the server refuses an old one", client.ask("cas", new, refusal, expected=1),
           code="value_mismatch", compared=None, **{"If-Match": "10"})
    expect("... or accepts it", client.ask("cas", new, {}, expected=1), code="ok")
    expect("a lost race", client.ask("cas", old, refusal, new, expected=1), value=2, compared=None)
    expect("a new version of the same value", client.ask("cas", old, refusal, old, expected=1),
           outcome="fail")
    expect("versions that began again", client.ask("cas", {"v": 3, "n": 1}, expected=1),
           compared="client")
    expect("a write reads first", client.ask("write", new, {}), **{"If-Match": "11"})
    expect("... or creates", client.ask("write", (404, {}), {}),
           **{"If-Match": None, "If-None-Match": "*"})
    expect("... and can lose", client.ask("write", new, refusal), "conflict", outcome="fail")


def opportunities(path: str) -> None:
    for who, count in ("server", 1), ("client", 0):
        lines = [{"ordeal-history": 1, "meta": {"scenario": "s", "model": "cas-register"}}]
        for function, args, result in (
                ("write", {"value": 1}, {}), ("cas", {"expected": 1, "value": 2}, {"code": "ok"}),
                ("cas", {"expected": 1, "value": 3},
                 {"code": "value_mismatch", "value": 2, "compared": who})):
            for kind, fields in ("invoke", {"key": 0, "mutation": True, **args}), ("ok", result):
                lines.append({"time": len(lines), "process": 1, "type": kind, "f": function,
                              "op": f"{args['value']:032x}", "fields": fields})
        with open(path, "w") as file:
            print(*map(json.dumps, lines), sep="\n", file=file)
        said = subprocess.run([os.environ["ORDEAL_BUILDDIR"] + "/ordeal", "check", path,
                               "--format", "json"],
                              stdout=subprocess.PIPE, text=True).stdout
        expect(f"a mismatch that the {who} found",
               {"said": said, "count": sum(
                   one["opportunities"] for one in json.loads(said)["properties"]
                   if "compare_and_set" in one.values())}, count=count)


def undeclared() -> None:
    def add(step: Any, greeting: Any = None, **keys: Any) -> Any:
        return Client({"add": {"path": "/", **keys}}, greeting).ask("add", step)

    expect("a 202", add((202, {})), "'poll'", outcome="ok", misread=True)
    expect("... without its result", add((202, {}), value="/id"), "'poll'", outcome="unknown")
    expect("... under 'ok'", add((202, {}), ok=[202]), outcome="ok", misread=None)
    expect("... of an eventual system", add((202, {}), {"eventual": True}), outcome="ok",
           misread=None)
    for body in ({"errors": [{}]}, {"success": False}, {"status": "ERROR"}, {"granted": False},
                 {"status": "busy"}, {"Denied": True},
                 {"data": {"pay": {"userErrors": ["x"]}}}):
        expect(f"an error: {body}", add(body), "'fail'", outcome="ok", transient=True)
    for body in ({"errors": []}, {"error": None}, {"error": "OK"}, {"job": {"error": "old"}},
                 {"locked": False}, {"conflict": False}):
        expect(f"not an error: {body}", add(body), outcome="ok", misread=None)
    expect("a token outside a login", add({"accessToken": "abc"}),
           exchange=[["GET /", '200 {"accessToken": "***"}']])
    expect("a harmless error", add({"errors": [1]}, ok=[200, "/errors"]), outcome="ok",
           misread=None)
    expect("succeeded: /rev", add({"rev": "2-a"}, succeeded="/rev"), outcome="ok", misread=None)
    word = {"status": "created"}
    expect("a word at 'succeeded'", add(word, succeeded="/status"), "under 'ok'", outcome="ok")
    expect("... that is declared", add(word, succeeded="/status", ok={"/status": "created"}),
           outcome="ok", misread=None)
    client = Client({"add": {"path": "/", "succeeded": "/status"}})
    client.ask("add", {"status": "ok"})
    expect("... among booleans", client.ask("add", word), outcome="unknown", misread=None)
    for more in ({"has_more": True}, {"links": {"next": "/2"}}, {"totalItems": 2},
                 {"total": 2, "limit": 1}, {"metadata": {"continue": "x"}}):
        expect(f"a further page: {more}", lister().ask("read", {"v": [1], **more}), "'next'",
               value=[1])
    for more in {"has_more": False, "cursor": "x"}, {"total": 100}, {"next": None}, {"next": 2}:
        expect(f"the last page: {more}", lister().ask("read", {"v": [1], **more}), value=[1],
               misread=None)
    reads = {"read": SET["read"] | {"reads": True}}
    expect("an empty map", lister(functions=reads).ask("read", {}), "'absent: [missing]'")
    expect("next: false", lister(next=False).ask("read", {"v": [1], "more": 1}), misread=None)
    got = add({"t": 5.0, "u": 0.5}, {"functions": {"add": {}}}, result={"t": "/t", "u": "/u"})
    expect("floats", {"text": json.dumps(got["result"])}, text='{"t": 5, "u": "0.5"}')


def encodings(draw: random.Random) -> None:
    client = Client({
        "add": {"path": "/{operation|uuid}",
                "form": {"a": {"b": "+{value}"}, "k": "${secret:KEY}"}},
        "put": {"path": "/", "body": "a={value}", "value": "/v", "headers": {
            "Content-Type": "application/x-www-form-urlencoded", "Content-Encoding": "gzip"}}})
    texts = ["".join(draw.choices("a +&=%{}é\n/", k=6)) for _ in range(100)]
    expect("forms arrive as they were meant", {"wrong": [
        text for text in texts if parse_qsl(client.ask("add", {}, value=text)["body"].decode())
        != [("a[b]", f"+{text}"), ("k", "k{key}&")]]}, wrong=[])
    paths = client.ask("add", {})["paths"]
    expect("a retry has the same UUID", {"version": uuid.UUID(paths[0][1:]).version,
                                         **client.ask("add", {})}, paths=paths, version=4)
    packed, header = gzip.compress(b'{"v": 3}'), {"Content-Encoding": "gzip"}
    got = client.ask("put", (200, packed, header), value="+")
    expect("gzip", {**got, "body": gzip.decompress(got["body"])}, value=3, body=b"a=%2B")
    spots = [draw.randrange(len(packed)) for _ in range(200)]
    expect("... that is damaged gives no other value", {"others": {
        client.ask("put", (200, packed[:at] + draw.randbytes(1) + packed[at + 1:], header)).get(
            "value", 3) for at in spots} - {3}}, others=set())
    expect("... that is cut", client.ask("put", (200, packed[:-3], header)), "damaged")


def any_responses(draw: random.Random) -> None:
    """Whatever comes, the client responds with JSON that Ordeal can read."""
    def text() -> str:
        return "".join(draw.choices([*'<>;,="[]/:%\0\ud800', "; rel=next", "//n2", "a", "9"], k=5))

    def document(depth: int) -> Any:
        if depth == 0 or draw.random() < 0.2:
            return draw.choice([None, True, 7, 0.5, [1], [], text()])
        return {name: document(depth - 1) for name in draw.sample(
            ["next", "error", "status", "more", "total", "token", text()], 2)} | {"v": [1]}

    def response() -> Any:
        return draw.choice([200, 200, 200, 202, 401]), document(2), {
            name: text().encode(errors="replace").decode() for name in ("Link", "Set-Cookie")}

    login, wrong = {"path": "/", "captures": {"t": "/token"}}, []
    for _ in range(1000):
        keys = draw.choice([{}, {"next": "/next"}, {"next": "header:Link"}, {"poll": "/next"}])
        got = Client({"read": {"path": "/", "value": "/v", **keys}},
                     login=draw.choice([None, login])).ask(
            "read", *(response() for _ in range(4)), timeout_ms=1)
        said = "".join([got.get("error", ""), *got.get("secrets", []), *sum(got["exchange"], [])])
        wrong += [ascii(said)] * ("\0" in said or "\ud800" in said)
    expect("random responses", {"wrong": wrong[:3]}, wrong=[])


with host.work_directory() as temporary:
    sessions(temporary)
    constant_captures(f"{temporary}/constant")
    opportunities(f"{temporary}/history.jsonl")
digests()
pages()
polling()
versions()
undeclared()
encodings(random.Random(os.environ.get("ORDEAL_SEED")))
any_responses(random.Random(os.environ.get("ORDEAL_SEED")))
print(f"1..{len(points)}")
sys.exit(not all(points))
