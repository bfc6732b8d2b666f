# SPDX-License-Identifier: Apache-2.0
"""The client of ovsdb-server (RFC 7047). Each operation is one transaction.

ovsdb(7) promises linearizability only for transactions that write, and a server answers all others
from its own copy. So each transaction also replaces the row of the table Fence.
"""

import json
import select
import socket
import sys
import time
from typing import Any

Message = dict[str, Any]

FENCE: list[Message] = [{"op": "delete", "table": "Fence", "where": []},
                        {"op": "insert", "table": "Fence", "row": {}}]
STATUS = {"op": "select", "table": "Database", "where": [["name", "==", "db"]],
          "columns": ["leader", "connected", "index"]}
# ovsdb_jsonrpc_lookup_db() sends these before it reads the transaction. Any other error may come
# from a second execution, after the first one has committed (ovsdb_trigger_try).
DEFINITE = ("unknown database", "database not available")


def operations(capability: str, function: str, args: Message) -> list[Message]:
    key = [["key", "==", args["key"]]]
    row = {"key": args["key"], "value": args.get("value")}
    table = "Register" if capability == "register" else "Added"
    # Without _uuid, the server would merge rows that have the same value.
    read: Message = {"op": "select", "table": table, "where": key, "columns": ["_uuid", "value"]}
    delete: Message = {"op": "delete", "table": table, "where": key}
    insert: Message = {"op": "insert", "table": table, "row": row}
    swap: Message = {"op": "update", "table": table, "row": row,
                     "where": [*key, ["value", "==", args.get("expected")]]}
    return {"read": [read], "add": [insert], "delete": [delete], "write": [delete, insert],
            "cas": [read, swap]}[function]


def result_of(capability: str, function: str, results: list[Message]) -> Message:
    if function not in ("read", "cas"):
        return {}
    values = [row["value"] for row in results[0]["rows"]]
    if capability != "register":
        return {"value": sum(values) if capability == "counter" else values}
    value = values[0] if values else None
    if function == "read":
        return {"value": value}
    return {"code": "ok"} if results[1]["count"] else {"code": "value_mismatch", "value": value}


def status_of(rows: list[Message]) -> Message:
    if not rows or not rows[0]["connected"] or not isinstance(rows[0]["index"], int):
        return {"outcome": "fail", "error": "not_in_cluster"}
    role = "primary" if rows[0]["leader"] else "backup"
    return {"outcome": "ok", "result": {"role": role, "commit": rows[0]["index"]}}


def transact(link: socket.socket, params: list[Any], deadline: float) -> Message:
    """Returns the reply, and answers the server's probes until it comes."""
    link.settimeout(max(deadline - time.monotonic(), 0.001))
    link.sendall(json.dumps({"method": "transact", "params": params, "id": 1}).encode())
    received = ""
    while True:
        try:
            message, end = json.JSONDecoder().raw_decode(received)
        except ValueError:
            link.settimeout(max(deadline - time.monotonic(), 0.001))
            if not (more := link.recv(1 << 20)):
                raise ConnectionResetError from None
            received += more.decode("latin-1")
            continue
        received = received[end:]
        if message.get("method") != "echo":
            return dict(message)
        echo = {"id": message["id"], "result": message["params"], "error": None}
        link.sendall(json.dumps(echo).encode())


def outcome_of(capability: str, function: str, reply: Message) -> Message:
    if error := reply.get("error"):
        name = error["error"] if isinstance(error, dict) else str(error)
        return {"outcome": "fail" if name in DEFINITE else "unknown",
                "error": name.replace(" ", "_")}
    for result in reply["result"]:
        if result and "error" in result:
            return {"outcome": "unknown", "error": result["error"].replace(" ", "_")}
    if function == "status":
        return status_of(reply["result"][0]["rows"])
    return {"outcome": "ok", "result": result_of(capability, function, reply["result"])}


def attempt(links: dict[str, socket.socket], capability: str, request: Message) -> Message:
    function, timeout_s = request["function"], request["timeout_ms"] / 1000
    deadline = time.monotonic() + timeout_s
    link = links.pop(request["node"], None)
    if link and select.select([link], [], [], 0)[0]:  # closed, or probed while it was idle
        link.close()
        link = None
    try:
        link = link or socket.create_connection((request["host"], request["port"]), timeout_s)
    except OSError as error:
        refused = isinstance(error, ConnectionRefusedError)
        return {"outcome": "fail", "error": "refused" if refused else "no_connection"}
    params = (["_Server", STATUS] if function == "status" else
              ["db", *operations(capability, function, request["args"]), *FENCE])
    try:
        response = outcome_of(capability, function, transact(link, params, deadline))
        links[request["node"]] = link
    except OSError as error:
        link.close()
        timeout = isinstance(error, socket.timeout)
        response = {"outcome": "unknown", "error": "timeout" if timeout else "reset"}
    return {**response, "request": "transact " + json.dumps(params, separators=(",", ":"))}


def main() -> None:
    capability = json.loads(sys.stdin.readline()).get("capability")
    links: dict[str, socket.socket] = {}
    print('{"protocol":1}', flush=True)
    for line in sys.stdin:
        request = json.loads(line)
        print(json.dumps({"id": request["id"], **attempt(links, capability, request)}), flush=True)


if __name__ == "__main__":
    main()
