# SPDX-License-Identifier: Apache-2.0
"""A client of Valkey Cluster and Redis Cluster.

It keeps no slot map. Each attempt begins at the node that Ordeal chose and follows redirects,
so a deposed primary gets requests for as long as it accepts them.
"""

import json
import select
import socket
import sys
import time
from typing import Any

Message = dict[str, Any]

# The first slot of each shard at creation. migrate-slots.sh never moves these.
SHARDS = {0: "1", 5461: "2", 10923: "3"}
# Errors that precede execution (processCommand in server.c).
REFUSALS = {"CLUSTERDOWN", "LOADING", "TRYAGAIN", "READONLY", "MASTERDOWN", "NOREPLICAS", "MISCONF"}
REDIRECTS_MAX = 4
CAS = """local found = redis.call('GET', KEYS[1])
if found == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end
return found"""
COMMANDS = {
    "register read": "GET", "register write": "SET", "register delete": "DEL",
    "kv get": "GET", "kv put": "SET", "kv append": "APPEND", "kv delete": "DEL",
    "set read": "SMEMBERS", "set add": "SADD",
    "counter read": "GET", "counter add": "INCRBY",
}


class ServerError(Exception):
    """An error reply."""


class Connection:
    def __init__(self, node: Message, timeout: float) -> None:
        self.socket = socket.create_connection((node["host"], node["port"]), timeout)
        self.replies = self.socket.makefile("rb")

    def call(self, *words: Any) -> Any:
        parts = [f"${len(str(word))}\r\n{word}\r\n" for word in words]
        self.socket.sendall(f"*{len(parts)}\r\n{''.join(parts)}".encode())
        return self.read()

    def read(self) -> Any:
        line = self.replies.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionResetError
        kind, text = line[:1], line[1:-2].decode()
        if kind == b"-":
            raise ServerError(text)
        if kind == b"*":
            return [self.read() for _ in range(int(text))]
        if kind != b"$":
            return text
        if text == "-1":
            return None
        data = self.replies.read(int(text) + 2)
        if len(data) < int(text) + 2:
            raise ConnectionResetError
        return data[:-2].decode()


connections: dict[str, Connection] = {}


def connect(node: Message, deadline: float) -> Connection:
    """An idle connection is readable only if the server has closed it."""
    name, timeout = node["node"], max(deadline - time.monotonic(), 0.001)
    if name not in connections or select.select([connections[name].socket], [], [], 0)[0]:
        connections[name] = Connection(node, timeout)
    connections[name].socket.settimeout(timeout)
    return connections[name]


def shard_of(ranges: list[str]) -> Message:
    """Takes the slots of a line of CLUSTER NODES. Those in brackets are migrating."""
    bounds = [text.split("-") for text in ranges if not text.startswith("[")]
    for slot, name in SHARDS.items():
        if any(int(pair[0]) <= slot <= int(pair[-1]) for pair in bounds):
            return {"shard": name}
    return {}


def status(server: Connection) -> Message:
    if "cluster_state:ok" not in server.call("CLUSTER", "INFO"):
        return {"outcome": "fail", "error": "cluster_down"}
    # ID ADDRESS FLAGS PRIMARY PING PONG EPOCH LINK SLOTS...
    members = [line.split() for line in server.call("CLUSTER", "NODES").splitlines()]
    own = next(member for member in members if "myself" in member[2])
    primary = next((member for member in members if member[0] == own[3]), own)
    if primary is own and not own[8:]:
        return {"outcome": "fail", "error": "no_slots"}
    if "master_link_down_since_seconds:-1" in server.call("INFO", "replication"):
        return {"outcome": "fail", "error": "never_synced"}
    # A slot import raises the epoch without a vote, so epochs may collide.
    return {"outcome": "ok", "result": {
        "role": "primary" if primary is own else "backup", "term": int(primary[6]),
        "term_unique": False, **shard_of(primary[8:])}}


def execute(server: Connection, request: Message) -> Message:
    function, args = request["function"], request["args"]
    key = f"{capability}:{args['key']}"
    if function == "cas":
        found = server.call("EVAL", CAS, 1, key, args["expected"], args["value"])
        if found == str(args["expected"]):
            return {"code": "ok"}
        return {"code": "value_mismatch", "value": found}
    values = [args["value"]] if "value" in args else []
    reply = server.call(COMMANDS[f"{capability} {function}"], key, *values)
    return {"value": reply} if function in ("read", "get") else {}


def attempt(request: Message) -> Message:
    deadline = time.monotonic() + request["timeout_ms"] / 1000
    node, error = request, ""
    for _ in range(REDIRECTS_MAX + 1):
        try:
            server = connect(node, deadline)
        except OSError as problem:
            return {"outcome": "fail", "error": type(problem).__name__}
        served = {"served_by": node["node"]}
        try:
            if request["function"] == "status":
                return status(server)
            if error == "ASK":
                server.call("ASKING")
            return {"outcome": "ok", "result": execute(server, request), **served}
        except OSError as problem:
            del connections[node["node"]]
            return {"outcome": "unknown", "error": type(problem).__name__, **served}
        except ServerError as reply:
            error, *rest = str(reply).split()
        if error not in ("MOVED", "ASK"):
            return {"outcome": "fail" if error in REFUSALS else "unknown", "error": error, **served}
        name = rest[1].split(":")[0]  # "MOVED 3999 n2:6379"
        if name not in nodes:
            break
        node = nodes[name]
    return {"outcome": "fail", "error": error}


hello = json.loads(sys.stdin.readline())
capability = hello.get("capability")
nodes = {node["node"]: node for node in hello["nodes"]}
print(json.dumps({"protocol": 1}), flush=True)
for line in map(json.loads, sys.stdin):
    print(json.dumps({"id": line["id"], **attempt(line)}), flush=True)
