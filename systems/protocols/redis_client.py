# SPDX-License-Identifier: Apache-2.0
"""Redis and Valkey.

It keeps no slot map. In a cluster each attempt begins at the node that Ordeal chose and follows
redirects, so a deposed primary gets requests for as long as it accepts them.
"""

import os
from contextlib import suppress
from typing import Any

from attempt import Client, Failed, Indeterminate, Message, error_name, is_idle
from resp import Connection, Refusal

# Errors before the command is executed (processCommand in server.c). A script gets them from
# each of its calls (scriptCall in script.c), so the write must stay the last call of CAS.
DEFINITE = {"BUSY", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "MISCONF", "NOAUTH", "NOPERM",
            "NOREPLICAS", "OOM", "READONLY", "TRYAGAIN"}
REDIRECTS_MAX = 4
PRODUCER = "ordeal"  # one for all clients, because any of them may retry an operation
CAS = """local found = redis.call('GET', KEYS[1])
if found == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end
return found"""
COMMANDS = {
    "register read": "GET", "register write": "SET", "register delete": "DEL",
    "kv get": "GET", "kv put": "SET", "kv append": "APPEND", "kv delete": "DEL",
    "set read": "SMEMBERS", "set add": "SADD",
    "counter read": "GET", "counter add": "INCRBY",
}
READS = ("read", "get", "poll")
# A stream entry's id is MILLISECONDS-SEQUENCE. Its offset is one number below 2^53.
SEQUENCES = 1000


def offset_of(entry: str) -> int:
    milliseconds, sequence = map(int, entry.split("-"))
    if sequence >= SEQUENCES:
        raise Indeterminate("offset_overflow")
    return milliseconds * SEQUENCES + sequence


def is_definite(reply: Any) -> bool:
    code = str(reply).partition(" ")[0] if isinstance(reply, Refusal) else ""
    return code in DEFINITE or code in ("MOVED", "ASK")


def plain(reply: Any) -> Any:
    """Returns a reply for JSON. A list may have errors among its items."""
    if isinstance(reply, dict):
        return {key.replace("\0", "\\x00"): plain(item) for key, item in reply.items()}
    if isinstance(reply, list):
        return list(map(plain, reply))
    return {"error": str(reply)} if isinstance(reply, Refusal) else reply


class Protocol(Client):
    SHARES_PROCESS = True

    def __init__(self, greeting: Message, options: Message) -> None:
        super().__init__(greeting, options)
        self.cluster = options["topology"] == "cluster"
        self.connections: dict[str, Connection] = {}
        hosts = [line.split() for line in greeting.get("hosts", "").lower().splitlines()]
        self.addresses = {name: words[0] for words in reversed(hosts) for name in words[1:]}

    def reach(self, node: Message) -> Connection:
        server = self.connections.pop(node["node"], None)
        if server and server.incoming.is_empty() and is_idle(server.link):
            server.link.settimeout(self.left())
            return server
        login = [word for word in (self.options["user"], self.options["password"]) if word != ""]
        try:
            server = Connection(self.dial(node))
            if login:
                server.call("AUTH", *login)
            if self.capability == "api":
                server.not_utf8 = "backslashreplace"
                server.call("HELLO", 3)
                if self.cluster:
                    server.call("READONLY")
        except Refusal as error:
            raise Failed(str(error)) from error
        except OSError as error:
            raise Failed(self.error_name(error)) from error
        return server

    def shard_of(self, ranges: list[str]) -> Message:
        """Takes the slots of a line of CLUSTER NODES. Those in brackets are migrating."""
        bounds = [[int(slot) for slot in text.split("-")] for text in ranges if text[0] != "["]
        for number, slot in enumerate(self.options["shard_slots"], 1):
            if any(pair[0] <= slot <= pair[-1] for pair in bounds):
                return {"shard": str(number)}
        return {"shard": str(min(bounds)[0])} if bounds and not self.options["shard_slots"] else {}

    def cluster_status(self, server: Connection) -> Message:
        if "cluster_state:ok" not in server.call("CLUSTER", "INFO"):
            raise Failed("cluster_down")
        # ID ADDRESS FLAGS PRIMARY PING PONG EPOCH LINK SLOTS...
        members = [line.split() for line in server.call("CLUSTER", "NODES").splitlines()]
        own = next(member for member in members if "myself" in member[2])
        primary = next((member for member in members if member[0] == own[3]), own)
        if primary is own and not own[8:]:
            raise Failed("no_slots")
        if "master_link_down_since_seconds:-1" in server.call("INFO", "replication"):
            raise Failed("never_synced")
        # A slot import raises the epoch without a vote, so epochs may collide.
        return {"role": "primary" if primary is own else "backup", "term": int(primary[6]),
                "term_unique": False, **self.shard_of(primary[8:])}

    def words(self, function: str, args: Message) -> list[Any]:
        key = f"{self.capability}:{args['key']}"
        if function == "cas":
            return ["EVAL", CAS, 1, key, str(args["expected"]), args["value"]]
        if function == "send":
            once = ["IDMP", PRODUCER, self.idempotency_key()] if self.idempotency_key() else []
            return ["XADD", key, *once, "*", "v", args["value"]]
        if function == "poll":
            return ["XRANGE", key, "%d-%d" % divmod(args["offset"], SEQUENCES), "+"]
        return [COMMANDS[f"{self.capability} {function}"], key,
                *([args["value"]] if "value" in args else [])]

    def require_primary(self, server: Connection, then: list[list[Any]]) -> None:
        try:
            server.send(["ROLE"], *then)
            role = server.reply()[0]
        except (Refusal, OSError) as error:
            server.link.close()
            raise Failed(self.error_name(error)) from error
        if role != "master":
            with suppress(Refusal, OSError):
                for _ in then:
                    server.reply()
            raise Failed("not_primary")

    def await_replicas(self, server: Connection) -> None:
        if not self.options["wait"]:
            return
        try:
            copies = server.call("WAIT", self.options["wait"], max(int(900 * self.left()), 1))
        except Refusal as error:  # the write has happened
            raise Indeterminate(self.error_name(error)) from error
        if copies < self.options["wait"]:
            raise Indeterminate("not_replicated")

    def call(self, server: Connection, args: Message) -> Message:
        """Sends any command (systems/api/call.h). An ECHO follows it, whose response must be the
        second one."""
        mark = os.urandom(8).hex()
        self.sent.append(" ".join(args["command"]))
        server.link.settimeout(self.left_for_write())
        server.send(args["command"], ["ECHO", mark])
        reply, second = server.any_reply(), server.any_reply()
        if second != mark:
            with suppress(OSError):  # the server may refuse the ECHO too, or answer it later
                if not is_definite(second) and mark in (server.any_reply() for _ in range(16)):
                    self.facts["violation"] = True
                    raise Indeterminate(f"extra_response to {args['command'][0]}")
            server.link.close()
        if is_definite(reply):
            raise reply
        if isinstance(reply, Refusal):
            return {"status": 400, "body": plain(reply), "error": str(reply)[:160]}
        if args["mutation"]:
            self.await_replicas(server)
        if args.get("unordered") and isinstance(reply, list):
            reply.sort(key=repr)
        return {"status": 200, "body": plain(reply)}

    def execute(self, server: Connection, function: str, args: Message) -> Message:
        words = self.words(function, args)
        # A replica would respond with what it had some time ago. A read has no effect, so it need
        # not wait for the role.
        together = not self.cluster and function in READS
        if together or (not self.cluster and function == "cas"):
            self.require_primary(server, [words] if together else [])
        self.sent.append(" ".join(["<script>" if word is CAS else str(word) for word in words]))
        server.link.settimeout(self.left_for_write())
        reply = server.reply() if together else server.call(*words)
        if function not in READS:
            self.await_replicas(server)
        if function == "cas":
            swapped = reply == str(args["expected"])
            return {"code": "ok"} if swapped else {"code": "value_mismatch", "value": reply}
        if function == "send":
            return {"value": offset_of(reply)}
        if function == "poll":
            return {"value": [[offset_of(entry), fields[1]] for entry, fields in reply]}
        return {"value": reply} if function in READS else {}

    @staticmethod
    def error_name(error: Exception) -> str:
        if isinstance(error, Refusal):
            return str(error) if str(error).startswith("ERR") else str(error).split()[0]
        return error_name(error)

    def redirected(self, target: str) -> Message | None:
        """Returns the node at HOST:PORT."""
        host = target.rsplit(":", 1)[0]
        for node in self.nodes:
            if host in (node["node"], node["host"], node.get("role")):
                return node
        return next((n for n in self.nodes if n["host"] == self.addresses.get(host.lower())), None)

    def attempt(self, function: str, args: Message) -> Message:
        node, code = self.request, ""
        for _ in range(REDIRECTS_MAX + 1):
            server = self.connections[node["node"]] = self.reach(node)
            if self.cluster and function != "status":
                self.facts["served_by"] = node["node"]
            try:
                if function == "status" and self.cluster:
                    return self.cluster_status(server)
                if function == "status":
                    return {"role": server.call("ROLE")[0]}
                if code == "ASK":
                    server.call("ASKING")
                if self.capability == "api":
                    return self.call(server, args)
                return self.execute(server, function, args)
            except Refusal as error:
                code, target = self.error_name(error), str(error).split()[-1]
            except OSError as error:
                raise Indeterminate(self.error_name(error)) from error
            finally:
                if server.link.fileno() < 0:
                    del self.connections[node["node"]]
            if code.startswith("ERR Invalid stream ID") and self.idempotency_key():
                raise Failed("unsupported: 'deduplicate' needs Redis 8.6 or later", again=False)
            if code not in ("MOVED", "ASK"):
                raise (Failed if code in DEFINITE else Indeterminate)(
                    "not_primary" if code == "READONLY" else code)
            if (found := self.redirected(target)) is None:
                break
            node = found
        self.facts.clear()
        raise Failed(code)
