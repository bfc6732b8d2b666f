# SPDX-License-Identifier: Apache-2.0
"""server.py DIRECTORY STYLE BUG: a small service in the style of a public API, on port 8080.

One lock serializes all requests. Each change is in a synced journal before its response, and a
start replays that journal. Sessions are only in memory. BUG "yes" plants the style's bug.
"""
import base64
import gzip
import itertools
import json
import os
import re
import sys
import threading
import uuid
from collections import defaultdict
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

DIRECTORY, STYLE, BUG = sys.argv[1], sys.argv[2], sys.argv[3] == "yes"
UUID = "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"
SESSION_USES = 100
Reply = tuple[Any, ...]  # the status, the body, and perhaps headers
lock, serial = threading.Lock(), itertools.count(1)
keys: dict[str, Any] = {}
store: dict[str, Any] = {}
jobs: dict[str, Any] = {}  # that have not ended
sessions: dict[str, int] = {}
lists: dict[str, list[Any]] = defaultdict(list)
sums: dict[Any, int] = defaultdict(int)


class Request:
    def __init__(self, method: str, url: str, headers: dict[str, str], text: str) -> None:
        self.record = [method, url, {name: value for name, value in headers.items()
                                     if name not in ("Authorization", "Cookie")}, text]
        self.method, self.headers, self.text = method, defaultdict(str, headers), text
        self.path, self.query = urlsplit(url).path, dict(parse_qsl(urlsplit(url).query))
        self.last = self.path.split("/")[-1]
        self.form = dict(parse_qsl(text)) if "urlencoded" in self.headers["Content-Type"] else {}
        self.json = json.loads(text) if text.startswith("{") else {}


def once(r: Request, key: str, act: Callable[[], Reply], reused: Reply = (422, {}),
         forgets: bool = BUG) -> Reply:
    if key not in keys or forgets:
        keys[key] = r.text, act()
    return keys[key][1] if keys[key][0] == r.text else reused


def stripe(r: Request) -> Reply:
    if r.method == "GET":
        items = lists[r.query["customer"]][::-1]
        if "starting_after" in r.query:
            items = items[[one["id"] for one in items].index(r.query["starting_after"]) + 1:]
        return 200, {"has_more": len(items) > 20, "data": items[:20]}
    if r.form.get("metadata[email]") != "a+b@example.org":
        return 400, {"error": {"message": "invalid email"}}

    def charge() -> Reply:
        one = {"id": f"ch_{next(serial)}", "amount": int(r.form["amount"])}
        lists[r.form["customer"]].append(one)
        return 200, one
    return once(r, r.headers["Idempotency-Key"], charge)


def adyen(r: Request) -> Reply:
    return once(r, r.headers["Idempotency-Key"], lambda: (200, {
        "pspReference": f"P{next(serial)}",
        "resultCode": "Authorised" if r.json["amount"]["value"] % 5 else "Refused"}))


def square(r: Request) -> Reply:
    return once(r, r.json["idempotency_key"], lambda: (200, {"payment": {"id": next(serial)}}),
                (400, {"errors": [{"code": "IDEMPOTENCY_KEY_REUSED"}]}))


def ec2(r: Request) -> Reply:
    status, text = once(r, r.form["ClientToken"],
                        lambda: (200, f"<instanceId>i-{next(serial)}</instanceId>"),
                        (400, "<Code>IdempotentParameterMismatch</Code>"))
    return status, f"<R><requestId>{uuid.uuid4()}</requestId>{text}</R>"


def paypal(r: Request) -> Reply:
    if r.path == "/wallets":
        store[name := f"W{next(serial)}"] = 0
        return 201, {"id": name}
    if r.last not in store:
        return 404, {"error": "no such wallet"}
    if r.method == "GET":
        return 200, {"balance": store[r.last], "for": r.headers["Authorization"]}

    def pay() -> Reply:
        store[r.last] += r.json["amount"]
        return 201, {}
    return once(r, r.headers["PayPal-Request-Id"], pay)


wallets = paypal  # without its login


def shopify(r: Request) -> Reply:
    given = r.json["variables"]
    if not r.json["query"].startswith("mutation"):
        return 200, {"data": {"level": {"quantity": sums[given["item"]]}}}
    if next(serial) % 10 == 0:
        return 200, {"errors": [{"message": "Throttled", "extensions": {"code": "THROTTLED"}}]}

    def adjust() -> Reply:
        sums[given["item"]] += given["delta"]
        return 200, {"data": {"adjust": {"userErrors": []}}}
    return once(r, given["key"], adjust)


def kubernetes(r: Request) -> Reply:
    old = store.get(r.path)
    if r.method != "PATCH" and not old:
        return 404, {"reason": "NotFound"}
    if r.method == "PUT" and r.json["metadata"] != old["metadata"] and not BUG:
        return 409, {"reason": "Conflict"}
    if r.method != "GET":
        store[r.path] = {"data": r.json["data"], "metadata": {"resourceVersion": str(next(serial))}}
    return 200, gzip.compress(json.dumps(store[r.path]).encode()), {"Content-Encoding": "gzip"}


def couchdb(r: Request) -> Reply:
    old = store.get(r.path, {})
    if r.method == "GET":
        return (200, old) if old else (404, {"error": "not_found"})
    if r.json.get("_rev", r.query.get("rev")) != old.get("_rev") and not BUG:
        return 409, {"error": "conflict"}
    revision = f"{next(serial)}-a"
    store[r.path] = {**r.json, "_rev": revision} if r.method == "PUT" else {}
    cookie = f"rolling=issued{uuid.uuid4().hex}"
    if BUG:
        print("new cookie", cookie, flush=True)
    return 201, {"ok": True, "rev": revision}, {"Set-Cookie": cookie}


def holds(r: Request, stock: int = 1) -> Reply:
    if r.method == "DELETE":
        return (200, {}) if store.pop(r.last, None) else (404, {"error": "no such hold"})
    if sum(one["item"] == r.json["item"] for one in store.values()) >= stock:
        return 409, {"error": "sold out"}
    number = next(serial)
    store[str(number)] = {**r.json, "id": number, "name": f"holds/{number}"}
    return 201, store[str(number)]


def medusa(r: Request) -> Reply:
    if r.path == "/items":
        sums[name := f"item_{next(serial)}"] = r.json["quantity"]
        return 200, {"id": name}
    return holds(r, sums[r.json.get("item")] + BUG)


def google(r: Request) -> Reply:
    if not re.fullmatch(UUID, r.query.get("requestId", "")):
        return 400, {"error": {"message": "requestId must be a UUID"}}
    if BUG and r.method == "DELETE" and int(r.last) % 10 == 0:
        return 200, {}
    return once(r, r.query["requestId"], lambda: holds(r), forgets=False)


def pretix(r: Request) -> Reply:
    if r.method == "GET":
        seen = lists[r.last]
        seen.append(next((one["id"] for one in store.values() if one["item"] == int(r.last)), None))
        return 200, {"cartposition": seen[-1 - BUG:][0]}
    if not re.fullmatch(f'"{UUID}"', r.headers["Idempotency-Key"]):
        return 400, {"detail": "the key must be a quoted string"}
    return once(r, r.headers["Idempotency-Key"], lambda: holds(r), forgets=False)


def azure(r: Request) -> Reply:
    if r.method == "FINISH":
        store.update(jobs.pop(r.path))
        return 200, {}
    if r.path.startswith("/operations/"):
        return 200, {"status": "Running" if r.path in jobs and not BUG else "Succeeded"}
    if r.method == "GET":
        return (200, store[r.path]) if r.path in store else (404, {})
    jobs[name := f"/operations/{next(serial)}"] = {r.path: r.json}
    return 202, {}, {"Azure-AsyncOperation": f"http://{r.headers['Host']}{name}"}


def ledger(r: Request) -> Reply:
    if r.method == "GET":
        return 200, {"accounts": sorted(sums.items())[int(r.query["offset"]):][:2]}
    source, amount = r.json["from"], r.json["amount"]
    if source is not None:
        if sums[source] < amount:
            return 409, {}
        sums[source] -= 0 if BUG and next(serial) % 20 == 0 else amount
    sums[r.json["to"]] += amount
    return 200, {}


def authenticate(r: Request) -> Reply | None:
    """Like a careless server, it logs each credential."""
    shown, password = r.headers["Authorization"] + r.headers["Cookie"], os.environ["PASSWORD"]
    if STYLE not in ("square", "paypal", "couchdb"):
        return None
    print("credentials:", shown, r.text, json.dumps(r.form).encode(), flush=True)
    if STYLE == "square":
        return None if shown == f"Bearer {password[::-1]}" else (401, {})
    if r.path in ("/oauth2/token", "/_session"):
        if r.form.get("password") != password and (
                shown != "Basic " + base64.b64encode(f"shop:{password}".encode()).decode()):
            return 401, {"error": "wrong password"}
        sessions[token := f"issued{os.urandom(200).hex()}+/"] = SESSION_USES
        if BUG:  # those runs have no fault that could keep the token from Ordeal
            print("new session", token, flush=True)
        if STYLE == "couchdb":
            return 200, {"ok": True}, {"Set-Cookie": f"AuthSession={token}; Path=/; HttpOnly"}
        return 200, {"access_token": token, "refresh_token": f"issued{uuid.uuid4().hex}"}
    token = re.split("[ =]", shown.split(";")[0])[-1]
    sessions[token] = sessions.get(token, 0) - 1
    return None if sessions[token] >= 0 else (401, {"error": f"expired: {token}"})


def schedule(name: str) -> None:
    threading.Timer(0.06, execute, [Request("FINISH", name, {}, "")]).start()


def execute(r: Request) -> Reply:
    with lock:
        if refusal := authenticate(r):
            return refusal
        if r.method != "GET":
            try:
                journal.write(json.dumps(r.record).encode() + b"\n")
                journal.flush()
                os.fsync(journal.fileno())
            except OSError:
                os._exit(1)
        reply = globals()[STYLE](r)
        if reply[0] == 202:
            schedule(list(jobs)[-1])
        return reply


def recover() -> None:
    journal.seek(0)
    size = 0
    for line in journal.readlines():
        if not line.endswith(b"\n") or b"\0" in line:
            break
        globals()[STYLE](Request(*json.loads(line)))
        size += len(line)
    journal.truncate(size)
    os.fsync(journal.fileno())
    os.fsync(os.open(DIRECTORY, os.O_RDONLY))
    for name in list(jobs):
        schedule(name)


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self) -> None:
        size = int(self.headers["Content-Length"] or 0)
        if len(sent := self.rfile.read(size)) < size:
            raise ConnectionResetError
        status, body, *headers = execute(
            Request(self.command, self.path, dict(self.headers), sent.decode()))
        body = json.dumps(body) if isinstance(body, dict) else body
        body = body.encode() if isinstance(body, str) else body
        self.send_response_only(status)
        for name, value in dict(*headers, **{"Content-Length": len(body)}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *args: Any) -> None:
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(*args)


with open(f"{DIRECTORY}/journal", "ab+") as journal:
    recover()
    Server(("", 8080), Handler).serve_forever()
