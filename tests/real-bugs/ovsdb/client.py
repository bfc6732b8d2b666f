# SPDX-License-Identifier: Apache-2.0
"""Ordeal's client for ovsdb-server (RFC 7047).

ovsdb(7): "Transactions that involve writes, against any server in the cluster, are linearizable",
so every transaction also increments the row of Fence. With the argument `leader-reads`, reads do
not, and go only to a server that calls itself leader: "Transactions on the leader always yield
fresh results".
"""

import json
import select
import socket
import sys
import time

LEADER_READS = "leader-reads" in sys.argv
FENCE = {"op": "mutate", "table": "Fence", "where": [], "mutations": [["n", "+=", 1]]}
STATUS = ["_Server", {"op": "select", "table": "Database", "where": [["name", "==", "db"]],
                      "columns": ["leader", "connected", "index"]}]
REFUSALS = ("unknown database", "database not available")

links: dict[str, socket.socket] = {}
decoder = json.JSONDecoder()


def connect(host: str, port: int, timeout_s: float) -> socket.socket:
    # Readable while we were idle: closed, or probed.
    if host in links and select.select([links[host]], [], [], 0)[0]:
        links.pop(host).close()
    if host not in links:
        links[host] = socket.create_connection((host, port), timeout_s)
    return links[host]


def receive(link: socket.socket, deadline: float) -> str:
    link.settimeout(max(deadline - time.monotonic(), 0.001))
    more = link.recv(1 << 20)
    if not more:
        raise ConnectionError
    return more.decode()


def call(link: socket.socket, params: list, deadline: float) -> dict:
    """Sends a transaction, and answers the server's probes until its reply comes."""
    link.sendall(json.dumps({"method": "transact", "params": params, "id": 1}).encode())
    buffer = ""
    while True:
        try:
            message, end = decoder.raw_decode(buffer)
        except ValueError:
            buffer += receive(link, deadline)
            continue
        buffer = buffer[end:]
        if message.get("method") != "echo":
            return message
        link.sendall(b'{"id":"echo","result":[],"error":null}')


def insert(table: str, args: dict) -> dict:
    return {"op": "insert", "table": table, "row": {"k": args["key"], "v": args["value"]}}


def plan(capability: str, function: str, args: dict) -> list[dict]:
    key = [["k", "==", args["key"]]]
    if function == "add":
        return [insert("Add", args)]
    if function == "read" and capability == "counter":
        return [{"op": "select", "table": "Add", "where": key, "columns": ["_uuid", "v"]}]
    read = {"op": "select", "table": "Reg", "where": key, "columns": ["v"]}
    delete = {"op": "delete", "table": "Reg", "where": key}
    if function == "read":
        return [read]
    if function == "delete":
        return [delete]
    if function == "write":
        return [delete, insert("Reg", args)]
    matches = key + [["v", "==", args["expected"]]]
    return [read, {"op": "update", "table": "Reg", "where": matches, "row": {"v": args["value"]}}]


def result_of(capability: str, function: str, results: list) -> dict:
    """Reads the results of the operations of plan()."""
    if function in ("add", "delete", "write"):
        return {}
    rows = results[0]["rows"]
    if function == "read" and capability == "counter":
        return {"value": sum(row["v"] for row in rows)}
    value = rows[0]["v"] if rows else None
    if function == "read":
        return {"value": value}
    return {"code": "ok"} if results[1]["count"] else {"code": "value_mismatch", "value": value}


def errors_of(reply: dict) -> list:
    if reply.get("error"):
        return [reply["error"]]
    return [result for result in reply["result"] if result and "error" in result]


def failure(error: object) -> dict:
    name = error["error"] if isinstance(error, dict) else str(error)
    return {"outcome": "fail" if name in REFUSALS else "unknown", "error": name.replace(" ", "_")}


def server_state(link: socket.socket, deadline: float) -> dict | None:
    """The server's row about the database, or None while it joins the cluster."""
    results = call(link, STATUS, deadline).get("result") or [{}]
    rows = results[0].get("rows")
    return rows[0] if rows and isinstance(rows[0]["index"], int) else None


def transact(link: socket.socket, capability: str, question: dict, fenced: bool,
             deadline: float) -> dict:
    function = question["function"]
    operations = plan(capability, function, question["args"]) + ([FENCE] if fenced else [])
    reply = call(link, ["db", *operations], deadline)
    errors = errors_of(reply)
    if errors:
        print(question["node"], function, errors, file=sys.stderr, flush=True)
        return failure(errors[0])
    if fenced and reply["result"][-1]["count"] != 1:  # the row of Fence is not yet applied here
        return {"outcome": "unknown", "error": "no_fence"}
    return {"outcome": "ok", "result": result_of(capability, function, reply["result"])}


def ask(link: socket.socket, capability: str, question: dict, deadline: float) -> dict:
    function = question["function"]
    leader_read = LEADER_READS and function == "read"
    if function == "status" or leader_read:
        state = server_state(link, deadline)
        if state is None:
            return {"outcome": "fail", "error": "joining"}
        if function == "status":
            role = "primary" if state["leader"] else "backup"
            return {"outcome": "ok", "result": {"role": role, "commit": state["index"]}}
        if not (state["leader"] and state["connected"]):
            return {"outcome": "fail", "error": "not_leader"}
    return transact(link, capability, question, not leader_read, deadline)


def attempt(capability: str, question: dict) -> dict:
    timeout_s = question["timeout_ms"] / 1000
    deadline = time.monotonic() + timeout_s
    try:
        link = connect(question["host"], question["port"], timeout_s)
    except OSError as error:
        return {"outcome": "fail", "error": type(error).__name__}
    try:
        return ask(link, capability, question, deadline)
    except OSError as error:
        links.pop(question["host"]).close()
        return {"outcome": "unknown", "error": type(error).__name__}


def main() -> None:
    capability = json.loads(sys.stdin.readline()).get("capability")
    print('{"protocol":1}', flush=True)
    for line in sys.stdin:
        question = json.loads(line)
        print(json.dumps({"id": question["id"], **attempt(capability, question)}), flush=True)


if __name__ == "__main__":
    main()
