# SPDX-License-Identifier: Apache-2.0
"""service.py DIRECTORY NODE [SWITCH...]: an HTTP service with idempotency keys.

POST /WORKLOAD/FUNCTION takes a function's arguments, and returns its result. n1 logs each
mutation with its key in one record; other nodes forward to n1. cases.py lists the switches.
"""
import http.client
import http.server
import json
import os
import socketserver
import sys
import threading
import time
from typing import Any

DIRECTORY, NODE, ON = sys.argv[1], sys.argv[2], set(sys.argv[3:])
SNAPSHOT_RECORDS = 300
STALL_S, LEASE_S = 0.7, 0.3
STALL_AFTER = 40  # records; the ordinary retries after an early kill are over by then
Message = dict[str, Any]
Response = tuple[int, Message]

state: Message = {}
keys: Message = {}
running: dict[str, float] = {}  # since when
lock = threading.Lock()
records = 0


def apply(path: str, args: Message) -> Message:
    key, value = str(args.get("key")), args.get("value")
    match path.split("/")[1:]:
        case ["bank", "read"]:
            return {"value": [[int(account), balance] for account, balance in state.items()]}
        case [_, "read" | "get"]:
            return {"value": state.get(key)}
        case [_, "cas"] if state.get(key) != args["expected"]:
            return {"code": "value_mismatch", "value": state.get(key)}
        case [_, "write" | "put" | "cas"]:
            state[key] = value
            return {"code": "ok"}
        case [_, "delete"]:
            state.pop(key, None)
            return {"code": "ok"}
        case ["counter", "add"] | ["kv", "append"]:
            state[key] = state[key] + value if key in state else value
        case [_, "add" | "enqueue"]:
            state[key] = state.get(key, []) + [value]
        case [_, "send"]:
            state[key] = state.get(key, []) + [value]
            return {"value": len(state[key]) - 1}
        case [_, "poll"]:
            return {"value": list(enumerate(state.get(key, [])))[args["offset"]:]}
        case [_, "dequeue"]:
            return {"value": state[key].pop(0)} if state.get(key) else {}
        case [_, "drain"]:
            return {"value": state.pop(key, [])}
        case [_, "transfer"]:
            if args["from"] is not None:
                if state[str(args["from"])] < args["amount"]:
                    return {"refused": True}
                state[str(args["from"])] -= args["amount"]
            state[str(args["to"])] = state.get(str(args["to"]), 0) + args["amount"]
        case [_, "txn"]:
            done = []
            for kind, name, item in args["value"]:
                if kind == "append":
                    state[str(name)] = state.get(str(name), []) + [item]
                done.append([kind, name, state.get(str(name)) if kind == "r" else item])
            return {"value": done}
        case [_, "allocate"]:
            slot = next(i for i in range(100000) if str(i) not in state)
            state[str(slot)] = True
            return {"value": slot}
        case [_, "free"]:
            state.pop(str(value), None)
        case [_, "generate" | "order"]:
            state["last"] = state.get("last", 0) + 1
            return {"value": state["last"]}
    return {}


def replay(record: Message) -> Message:
    state.update(record.get("state", {}))
    keys.update(record.get("keys", {}))
    result = apply(record["path"], record["args"]) if "path" in record else record.get("result", {})
    if "key" in record:
        keys[record["slot"]] = {"key": record["key"], "args": record["args"], "result": result,
                                "at": record["at"]}
    return result


def commit(record: Message) -> Message:
    global records
    os.write(log, json.dumps(record).encode() + b"\n")
    os.fsync(log)
    records += 1
    return replay(record)


def snapshot() -> None:
    global log, records
    os.close(log)
    log = os.open(DIRECTORY + "/next", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    commit({"state": state, "keys": {} if "snapshot-omits-keys" in ON else keys})
    os.rename(DIRECTORY + "/next", DIRECTORY + "/log")
    os.fsync(directory)
    records = 0


def lookup(entry: Message) -> Response | None:
    old = keys.get(entry["slot"])
    if not old or old["key"] != entry["key"] or "no-deduplication" in ON:
        return None
    if "expires" in ON and time.time() - old["at"] > 2:
        return None
    if old["args"] != entry["args"] and "ignores-arguments" not in ON:
        return 422, {}
    if "replays-floats" in ON:
        return 200, {"value": float(old["result"]["value"])}
    return (208, {}) if "says-duplicate" in ON else (200, old["result"])


def mutate(path: str, args: Message, key: str, client: str) -> Response:
    effect = {"path": path, "args": args}
    entry = {"key": key, "args": args, "at": time.time(),
             "slot": client if "last-request" in ON else key}
    with lock:
        if "forgets-deletes" in ON and path.endswith("/delete"):
            return 200, commit(effect)
        if key in running and "in-progress" in ON:
            return 409, {}
        if known := lookup(entry):
            return known
        stalls = "stalls" in ON and records > STALL_AFTER and key not in running and key[-1] < "5"
        age_s = time.monotonic() - running.setdefault(key, time.monotonic())
        if "lease-expires" in ON and age_s > LEASE_S:
            return 200, commit(effect)
    time.sleep(STALL_S if stalls else 0.003)
    with lock:
        running.pop(key, None)
        if "race" not in ON and (known := lookup(entry)):
            return known
        if records >= SNAPSHOT_RECORDS:
            snapshot()
        if "key-before" in ON:
            commit(entry)
        result = commit(effect if "key-after" in ON else effect | entry)
        if "key-after" in ON:
            commit(entry | {"result": result})
        return 200, result


def forward(path: str, args: Message, key: str, client: str) -> Response:
    link = http.client.HTTPConnection("n1", 8100, timeout=1)
    try:
        link.request("POST", path, json.dumps(args), {
            "Idempotency-Key": NODE + key if key and "keys-per-node" in ON else key,
            "Client": client})
        response = link.getresponse()
        return response.status, json.loads(response.read())
    except (OSError, ValueError, http.client.HTTPException):
        return 502, {}
    finally:
        link.close()


def serve(path: str, args: Message, key: str, client: str) -> Response:
    if NODE != "n1":
        return forward(path, args, key, client)
    if key:
        return mutate(path, args, key, client)
    with lock:
        return 200, commit({"path": path, "args": args}) if "drain" in path else apply(path, args)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_POST(self) -> None:
        args = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status, result = serve(self.path, args, self.headers.get("Idempotency-Key", ""),
                               self.headers.get("Client", ""))
        body = json.dumps(result | ({"time": time.time_ns()} if "timestamp" in ON else {}))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_: Any) -> None:
        pass


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address, daemon_threads, request_queue_size = True, True, 128

    def handle_error(self, *_: Any) -> None:
        pass  # clients hang up


log = os.open(DIRECTORY + "/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
directory = os.open(DIRECTORY, os.O_RDONLY)
intact = 0
for line in open(DIRECTORY + "/log", "rb"):
    try:
        replay(json.loads(line[:line.index(b"\n")]))
    except ValueError:
        break
    intact, records = intact + len(line), records + 1
os.ftruncate(log, intact)
os.fsync(log)
os.fsync(directory)
if "keys-in-memory" in ON:
    keys.clear()
Server(("", 8100), Handler).serve_forever()
