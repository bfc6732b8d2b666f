# SPDX-License-Identifier: Apache-2.0
"""etcd 3.4 and later, over its JSON gateway.

An attempt has at most one request that changes what the model checks. Requests before it read,
or ask for a lease. Keys and values travel in base64 and numbers as strings; fields that are 0,
false or empty are left out.

A write's position is the revision that it made. Any other response has the revision of an earlier
write, which is recorded as 'applied'. raft_term is that of the node when it responds, so it is no
part of a position.
"""

import base64
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from attempt import Failed, Indeterminate, Message
from etcd_watch import Watches
from web import WebClient
from web_messages import compact, encode

# Errors before the request is proposed (processInternalRaftRequestOnce in v3_server.go), and a
# lease that does not exist: the text, Ordeal's name, and whether a retry can succeed.
DEFINITE = [
    ("too many requests", "too_many_requests", True),
    ("request is too large", "request_too_large", False),
    ("requested lease not found", "lease_over", True),
    ("invalid auth token", "invalid_token", True),
]
REJECTIONS = ("etcdserver: requested lease not found", "auth: ", "lease ", "mvcc: ", "election: ")


def text_of(kv: Message, field: str = "value") -> str:
    return base64.b64decode(kv.get(field, "")).decode(errors="replace")


def put(key: str, value: object) -> Message:
    return {"request_put": {"key": encode(key), "value": encode(value)}}


def compare(key: str, target: str, result: str, **operand: str) -> Message:
    return {"key": encode(key), "target": target, "result": result, **operand}


def unchanged(key: str, kv: Message | None) -> Message:
    """The key is as it was read; without kv it is absent."""
    return compare(key, "MOD", "EQUAL", mod_revision=kv["mod_revision"] if kv else "0")


def below(prefix: str) -> Message:
    return {"key": encode(prefix + "/"), "range_end": encode(prefix + "0")}  # '0' follows '/'


def first(response: Message) -> Message | None:
    return next(iter(response.get("kvs", [])), None)


@contextmanager
def preparation() -> Iterator[None]:
    """What fails here cannot have changed anything."""
    try:
        yield
    except (Failed, Indeterminate) as error:
        raise Failed(str(error)) from error


class Protocol(WebClient):
    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.result: Message = {}
        self.tokens: dict[str, str] = {}  # by node
        self.watches = Watches(self)

    # ---- requests ----

    def headers(self) -> dict[str, str]:
        node = self.request["node"]
        if self.options["user"] and node not in self.tokens:
            login = {"name": self.options["user"], "password": str(self.options["password"])}
            with preparation():
                self.tokens[node] = self.post("auth/authenticate", login, {})["token"]
        return {"Authorization": self.tokens[node]} if node in self.tokens else {}

    def post(self, path: str, body: Message, headers: dict[str, str] | None = None) -> Message:
        status, _, data = self.send(
            "POST", "/v3/" + path, compact(body).encode(),
            self.headers() if headers is None else headers)
        if status == 200:
            return dict(json.loads(data))
        self.tokens.pop(self.request["node"], None)
        text = data.decode(errors="replace")
        if "database space exceeded" in text:  # also after the write was applied
            raise Indeterminate("no_space")
        for words, name, again in DEFINITE:
            if words in text:
                raise Failed(name, again)
        if status in (400, 401, 403, 404):
            denied = status in (401, 403) or "authentication failed" in text or "user name" in text
            raise Failed("access_denied" if denied else "invalid_request", again=False)
        raise Indeterminate("unavailable" if status == 503 else "server_error")

    def revision(self, response: Message) -> int:
        self.facts["term"] = int(response["header"]["raft_term"])
        return int(response["header"]["revision"])

    def record(self, response: Message, wrote: bool) -> Message:
        if wrote:
            self.facts["position"] = self.revision(response)
        else:
            self.result["applied"] = self.revision(response)
        return response

    def range(self, body: Message) -> Message:
        return self.record(self.post("kv/range", body), False)

    def look(self, body: Message) -> Message:
        """A range request before a write."""
        with preparation():
            return self.range(body)

    def put(self, key: str, value: object) -> None:
        self.record(self.post("kv/put", put(key, value)["request_put"]), True)

    def delete(self, body: Message) -> Message:
        response = self.post("kv/deleterange", body)
        return self.record(response, int(response.get("deleted", 0)) > 0)

    def commit(self, comparisons: list[Message], changes: list[Message],
               error: str = "conflict", again: bool = True) -> None:
        response = self.post("kv/txn", {"compare": comparisons, "success": changes})
        self.revision(response)
        if not response.get("succeeded"):
            raise Failed(error, again)
        self.record(response, True)

    # ---- keys ----

    def register(self, function: str, args: Message) -> None:
        key = f"r{args['key']}"
        where = {"key": encode(key)}
        if function == "write":
            return self.put(key, args["value"])
        if function == "delete":
            self.delete(where)
            return None
        if function == "read":
            kv = first(self.range(where))
        else:
            response = self.post("kv/txn", {
                "compare": [compare(key, "VALUE", "EQUAL", value=encode(args["expected"]))],
                "success": [put(key, args["value"])], "failure": [{"request_range": where}]})
            swapped = bool(response.get("succeeded"))
            self.record(response, swapped)
            self.result["code"] = "ok" if swapped else "value_mismatch"
            if swapped:
                return None
            kv = first(response["responses"][0]["response_range"])
        self.result["value"] = self.stored_value(text_of(kv).encode()) if kv else None
        return None

    def counter(self, function: str, args: Message) -> None:
        key = f"c{args['key']}"
        kv = first(self.look({"key": encode(key)}))
        value = int(text_of(kv)) if kv else 0
        if function == "add":
            self.commit([unchanged(key, kv)], [put(key, value + args["value"])])
        else:
            self.result["value"] = value

    def kv(self, function: str, args: Message) -> None:
        key = f"x{args['key']}"
        if function == "delete":
            self.delete({"key": encode(key)})
            return
        kv = first(self.look({"key": encode(key)}))
        text = text_of(kv) if kv and function != "put" else ""
        if function == "get":
            self.result["value"] = text
        else:
            self.commit([unchanged(key, kv)], [put(key, text + args["value"])])

    def unique_ids(self, function: str, args: Message) -> None:
        self.put("u", 0)
        self.result["value"] = self.facts["position"]

    # ---- a key for each element ----

    def set(self, function: str, args: Message) -> None:
        if function == "add":
            self.put(f"s{args['key']}/{args['value']}", args["value"])
        else:
            kvs = self.range(below(f"s{args['key']}")).get("kvs", [])
            self.result["value"] = [int(text_of(kv)) for kv in kvs]

    def slots(self, function: str, args: Message) -> None:
        if function == "free":
            self.delete({"key": encode(f"s/{args['value']}")})
            return
        taken = {int(text_of(kv)) for kv in self.look(below("s")).get("kvs", [])}
        # The pool has no end: indeterminate allocations would use one up in a long run.
        slot = min({*range(len(taken) + 1)} - taken)
        self.commit([unchanged(f"s/{slot}", None)], [put(f"s/{slot}", slot)])
        self.result["value"] = slot

    def queue(self, function: str, args: Message) -> None:
        name = f"q{args['key']}"
        oldest = {"limit": "1", "sort_order": "ASCEND", "sort_target": "CREATE"}
        if function == "enqueue":
            self.put(f"{name}/{args['value']}", args["value"])
        elif function == "drain":
            gone = self.delete({**below(name), "prev_kv": True}).get("prev_kvs", [])
            self.result["value"] = [int(text_of(kv)) for kv in gone]
        elif kv := first(self.look({**below(name), **oldest})):
            self.commit([unchanged(text_of(kv, "key"), kv)],
                        [{"request_delete_range": {"key": kv["key"]}}])
            self.result["value"] = int(text_of(kv))

    # ---- transactions: read at one revision, then write if nothing has changed ----

    def bank(self, function: str, args: Message) -> None:
        kvs = (self.range if function == "read" else self.look)(below("b")).get("kvs", [])
        accounts = {int(text_of(kv, "key")[2:]): kv for kv in kvs}
        balances = {account: int(text_of(kv)) for account, kv in accounts.items()}
        if function == "read":
            self.result["value"] = list(balances.items())
            return
        moved = {args["to"]: balances.get(args["to"], 0) + args["amount"]}
        if (source := args["from"]) is not None:
            moved[source] = moved.get(source, balances.get(source, 0)) - args["amount"]
            if moved[source] < 0:
                raise Failed("insufficient_funds", again=False)
        self.commit([unchanged(f"b/{account}", accounts.get(account)) for account in moved],
                    [put(f"b/{account}", balance) for account, balance in moved.items()])

    def append(self, function: str, args: Message) -> None:
        """A list is the text "1,2,3", and a register of rw is a list of one."""
        registers = self.capability == "rw"
        names = {key: f"{'t' if registers else 'a'}{key}" for _, key, _ in args["value"]}
        with preparation():
            response = self.post("kv/txn", {
                "success": [{"request_range": {"key": encode(name)}} for name in names.values()]})
            try:
                revision = self.revision(response)
                kvs = {key: first(one.get("response_range", {}))
                       for key, one in zip(names, response["responses"], strict=True)}
                lists = {key: [int(word) for word in text_of(kv).split(",")] if kv else []
                         for key, kv in kvs.items()}
            except (KeyError, ValueError) as error:
                raise Failed("malformed_reply") from error
        done: list[list[Any]] = []
        for action, key, number in args["value"]:
            if action != "r":
                lists[key] = [number] if registers else [*lists[key], number]
            elif lists[key]:
                number = lists[key][0] if registers else lists[key]
            done.append([action, key, number])
        written = dict.fromkeys(key for action, key, _ in done if action != "r")
        if written:
            self.commit([unchanged(names[key], kv) for key, kv in kvs.items()],
                        [put(names[key], ",".join(map(str, lists[key]))) for key in written])
        else:
            self.result["applied"] = revision
        self.result["value"] = done

    rw = append

    def watch(self, function: str, args: Message) -> None:
        """etcd_watch.py explains the log beside each key."""
        action, key, number = args["value"][0]
        name = f"w{key}"
        if number is None:
            listing = self.range({"key": encode(name), "range_end": encode(name + "0"),
                                  "sort_target": "MOD", "sort_order": "ASCEND"})
            seen = self.watches.read(name, listing, args.get("ahead", 0))
            self.result["value"] = [[action, key, seen]]
        elif number > 0:
            self.record(self.post("kv/txn", {
                "compare": [unchanged(name, None)],
                "success": [put(name, number), put(f"{name}/{number}", -number)],
                "failure": [put(name, number), put(f"{name}/{number}", number)]}), True)
        else:  # a value that was overwritten does not return
            self.commit([compare(name, "VALUE", "EQUAL", value=encode(-number))],
                        [{"request_delete_range": {"key": encode(name)}}], again=False)

    # ---- the lock service. The token is the lease, of which the lock's key is made ----

    def acquire(self, args: Message) -> None:
        """The renewal leaves all of the TTL for the work, however long the client has waited.
        As etcd's own clients do, it takes the response to 'lock' for the lock."""
        with preparation():
            lease = self.post("lease/grant", {"TTL": (args["ttl_ms"] + 999) // 1000})["ID"]
        name = encode(f"l{args['lock']}")
        self.record(self.post("lock/lock", {"name": name, "lease": lease}), False)
        self.result["token"] = int(lease)
        try:
            self.post("lease/keepalive", {"ID": lease})
        except (Failed, Indeterminate, ValueError):
            pass

    def lock(self, function: str, args: Message) -> None:
        held = f"l{args['lock']}/{args.get('token', 0):x}" if "lock" in args else None
        if function == "acquire":
            self.acquire(args)
        elif function == "release":
            try:
                self.record(self.post("lock/unlock", {"key": encode(held)}), False)
            except Failed as error:  # the lease ends, and the lock with it
                raise Indeterminate(str(error)) from error
        elif function == "cas":
            guard = [compare(held, "CREATE", "GREATER", create_revision="0")] if held else []
            self.commit(guard, [put(f"r{args['key']}", args["value"])], "not_held", again=False)
        else:
            self.register(function, args)

    locked_register = lock

    def lease(self, function: str, args: Message) -> None:
        lease = {"ID": str(args.get("token", 0))}
        if function == "acquire":
            self.acquire(args)
        elif function == "renew":  # a lease that has expired gets a response without a TTL
            self.deadline = min(self.deadline, time.monotonic() + 1)
            renewed = self.post("lease/keepalive", lease)["result"]
            self.revision(renewed)
            if int(renewed.get("TTL", 0)) <= 0:
                raise Failed("lease_over", again=False)
            self.result["ttl_ms"] = 1000 * int(renewed["TTL"])
        else:
            try:
                self.record(self.post("lease/revoke", lease), False)
            except Failed as error:
                error.again &= str(error) != "lease_over"
                raise

    def api(self, function: str, args: Message) -> None:
        """Sends any request (systems/api/call.h). The gateway gives some rejections the status
        500, with the code UNKNOWN."""
        body = args["body"].encode() if "body" in args else None
        self.sent.append(f"{args['method']} {args['path']} {args.get('body', '')}")
        status, _, data = self.send(args["method"], args["path"], body,
                                    {**args["headers"], **self.headers()})
        text = data.decode(errors="replace")
        try:
            self.result.update(status=status, body=json.loads(text))
        except ValueError:
            self.result.update(status=status, body=text)
        if status == 200:
            return
        said = self.result["body"]
        message = str(said.get("message", text) if isinstance(said, dict) else text).strip()[:140]
        if "invalid auth token" in message or "too many requests" in message:
            self.tokens.pop(self.request["node"], None)
            raise Failed(message)
        if status in (408, 429, 499) or (status >= 500 and status != 501 and not (
                status == 500 and message.startswith(REJECTIONS))):
            raise Indeterminate(f"http_{status}: {message}")
        self.result["error"] = f"http_{status}: {message}"

    # ---- attempts ----

    def status(self, function: str, args: Message) -> None:
        """A new leader reports its predecessor's term until it has committed."""
        said = self.post("maintenance/status", {})
        if "leader" not in said:
            raise Failed("no_leader")
        self.result.update(
            role="primary" if said["leader"] == said["header"]["member_id"] else "backup",
            term=int(said["raftTerm"]), term_unique=False, commit=int(said["raftIndex"]))

    def attempt(self, function: str, args: Message) -> Message:
        self.result = {}
        try:
            getattr(self, "status" if function == "status" else self.capability)(function, args)
        except (LookupError, TypeError, ValueError) as error:
            raise Indeterminate("malformed_reply") from error
        return self.result
