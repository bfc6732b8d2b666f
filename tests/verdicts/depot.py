# SPDX-License-Identifier: Apache-2.0
"""depot.py DIRECTORY [SWITCH[=VALUE]...]: a small HTTP service for cases.py.

Without a switch it is correct: it flushes each change, together with its Idempotency-Key, before
it responds. With upstream=HOST:PORT it is a stateless proxy. Switches that begin with "bug-" break
it, and it logs "ACTED" where it can tell that one did harm. The others are harmless habits.
"""
import gzip
import itertools
import json
import os
import queue
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, BinaryIO

Json = dict[str, Any]
Response = tuple[int, Json]

WAL = sys.argv[1] + "/wal"
ON = dict((word.split("=", 1) + ["1"])[:2] for word in sys.argv[2:])
BORN, RESTARTED = time.monotonic(), os.path.exists(WAL)
APPEND = os.O_WRONLY | os.O_CREAT | os.O_APPEND

state: Json = {}
responses: dict[str, Response] = {}  # by idempotency key
claims: dict[str, float] = {}  # when the request with that key began
executed: set[str] = set()
recovered: set[str] = set()  # keys that were old at the last start
files: dict[str, int] = {}
backlog: queue.Queue[tuple[str, Json, float]] = queue.Queue()
mutex, draining, mutations = threading.Lock(), threading.Event(), itertools.count(1)
waiters = itertools.count(1)  # requests that met a locked key


def option(name: str, default: float = 0) -> float:
    return float(ON.get(name, default))


def acted(text: str) -> None:
    os.write(1, f"ACTED {text}\n".encode())


def spawn(function: Callable[..., None], *args: Any) -> None:
    threading.Thread(target=function, args=args, daemon=True).start()


def object_of(kind: str, args: Json) -> str:
    return f"{kind}/{args.get('key', args.get('resource', args.get('lock')))}"


def apply_hold(name: str, function: str, args: Json, now: float) -> Response:
    """Reservations, locks and leases."""
    hold, who = state.get(name), args.get("holder", args.get("owner"))
    live = hold and hold["until"] > now
    if function in ("reserve", "acquire"):
        if live:
            return 409, {"error": "taken"}
        ttl = args.get("ttl_ms", 1e15) / 1000
        state[name] = {"holder": who, "until": now + ttl, "ttl": ttl}
        state["token"] = state.get("token", 0) + 1
        return 200, {"value": state["token"]}
    if not live or (hold["holder"] != who and ON.get("bug-any-holder") != function):
        return 404, {"error": "not the holder"}
    hold["until"] = {"release": 0, "confirm": 1e18, "renew": now + hold["ttl"]}[function]
    return 200, {}


def apply(path: str, args: Json, now: float) -> Response:
    """Executes a mutation at the given wall-clock time."""
    _, kind, function = path.split("/")
    name = object_of(kind, args)
    old, value = state.get(name), None
    if kind == "register":
        if function == "cas" and old != args["expected"]:
            return 409, {}
        state[name] = args["value"]
    elif kind == "counter":
        state[name] = (old or 0) + args["value"]
    elif kind == "set":
        state[name] = sorted({*(old or []), args["value"]})
    elif function == "enqueue":
        state[name] = (old or []) + [args["value"]]
    elif function == "dequeue":
        value = old.pop(0) if old else None
    elif function == "drain":
        size = int(option("page", 1e9))
        value, state[name] = (old or [])[:size], (old or [])[size:]
    elif kind in ("unique_ids", "orders"):
        value = state[name] = (old or 0) + 1
    elif function == "allocate":
        value = next(i for i in itertools.count() if f"slot/{i}" not in state)
        if value >= option("slots", 1e9):
            return 409, {"error": "full"}
        state[f"slot/{value}"] = True
    elif function == "free":
        state.pop(f"slot/{args['value']}", None)
    elif kind == "bank":
        books = state.setdefault(name, {})
        if args["from"] is not None:
            if books.get(args["from"], 0) < args["amount"]:
                return 409, {}
            books[args["from"]] -= args["amount"]
        books[args["to"]] = books.get(args["to"], 0) + args["amount"]
    else:
        return apply_hold(name, function, args, now)
    return 200, {"value": value}


def read(path: str, args: Json) -> Response:
    kind = path.split("/")[1]
    value = state.get(object_of(kind, args), {"set": [], "counter": 0}.get(kind))
    if kind == "reservations":
        value = value["holder"] if value and value["until"] > time.time() else None
    if kind == "bank":
        value = sorted((value or {}).items())
    return 200, {"value": value}


def log(*record: Any) -> None:
    if "bug-memory" in ON:
        return
    os.write(files["wal"], json.dumps(record).encode() + b"\n")
    if "bug-flush-every" not in ON:
        os.fsync(files["wal"])


def is_stuck(path: str, args: Json) -> bool:
    part = ON.get("bug-stuck", "-")
    return RESTARTED and (args.get("key", 0) % 2 == 1 if part == "shard" else part in path)


def mutate(path: str, args: Json, key: str) -> Response:
    now = time.time()
    if is_stuck(path, args):
        acted("stuck")
        return 503, {"error": "unavailable"}
    if key in recovered and time.monotonic() - BORN < option("relock"):
        if "throttle" in ON and next(waiters) % option("throttle") == 0:
            return 429, {}
        return 425, {"error": "in progress"}
    if key in responses:
        return responses[key]
    if key and "claim" in ON:  # the key is locked first; the lock of a dead request times out
        if key in claims and now - claims[key] < option("claim"):
            return 425, {"error": "in progress"}
        log("claim", key, now)
        time.sleep(0.05)
    if key and key in executed:
        acted(f"executed again {path} {key}")
    executed.add(key)
    number = next(mutations)
    denied = (number == option("bug-false-failure-at", -1) or
              time.monotonic() - BORN < option("bug-false-failure") and
              args["value"] not in state.get(object_of("set", args), []))
    apart = ON.get("bug-key-after", "-") in path
    log("do", path, args, now, key, apart)
    if "lag" in ON and path.endswith(("/add", "/enqueue")):
        backlog.put((path, args, now))
        response: Response = 200, {}
    else:
        response = apply(path, args, now)
    if key:
        responses[key] = response
        if apart:
            log("key", key, response)
        while len(responses) > option("bug-key-lru", 1e9):
            del responses[next(iter(responses))]
    if denied:
        acted("reported a failure")
        return 503, {"error": "try again"}
    return (504, {}) if number == option("timeout-at") else response


def work() -> None:
    """Applies each job 'lag' seconds after it came, and needs 'work' seconds for it."""
    for number in itertools.count(1):
        path, args, came = backlog.get()
        time.sleep(max(option("work"), came + option("lag") - time.time()))
        with mutex:
            if number == option("bug-drop-job"):
                acted("dropped a job")
            else:
                apply(path, args, came)


def receive(stream: BinaryIO) -> tuple[list[str], dict[str, str], Json]:
    first, headers = stream.readline().decode().split(), {}
    while (line := stream.readline()) != b"\r\n":
        if not line:
            raise ConnectionResetError("connection closed")
        name, _, value = line.decode().partition(":")
        headers[name.lower()] = value.strip()
    body = stream.read(size := int(headers.get("content-length", 0)))
    if len(body) < size:
        raise ConnectionResetError("connection closed")
    return first, headers, json.loads(body or "{}")


def send(link: socket.socket, head: str, body: Json) -> None:
    text = json.dumps(body)
    link.sendall(f"{head}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())


def forward(path: str, args: Json, key: str) -> Response:
    host, port = ON["upstream"].split(":")
    try:
        with socket.create_connection((host, int(port)), 1) as link:
            send(link, f"POST {path} HTTP/1.1\r\nIdempotency-Key: {key}", args)
            first, _, body = receive(link.makefile("rb"))
            return int(first[1]), body
    except OSError as error:
        return (504 if isinstance(error, TimeoutError) else 502), {"error": "bad gateway"}


def serve(path: str, args: Json, key: str) -> Response:
    if time.monotonic() - BORN < option("warm") or draining.is_set():
        return 503, {"error": "not ready"}
    if "upstream" in ON:
        return forward(path, args, key)
    with mutex:
        return read(path, args) if path.endswith("/read") else mutate(path, args, key)


def converse(link: socket.socket) -> None:
    with link, link.makefile("rb") as stream:
        try:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                first, headers, args = receive(stream)
                status, body = serve(first[1], args, headers.get("idempotency-key", ""))
                if "floats" in ON and isinstance(body.get("value"), int):
                    body = {"value": float(body["value"])}
                if first[1].endswith("/acquire") and body.get("value", 0) % 2 == 1:
                    time.sleep(option("slow-grant"))
                send(link, f"HTTP/1.1 {status} -", body)
                if "access" in files:
                    os.write(files["access"], f"{first[1]} {status}\n".encode())
        except OSError:
            pass


def flush_lazily() -> None:
    while True:
        time.sleep(option("bug-flush-every"))
        os.fsync(files["wal"])


def stop() -> None:
    draining.set()
    time.sleep(option("drain"))
    os._exit(0)


def open_access_log(path: str) -> None:
    if "rotate" in ON and os.path.exists(path):
        with open(path, "rb") as old, gzip.open(path + ".1.gz", "wb") as packed:
            packed.write(old.read())
        os.unlink(path)
    files["access"] = os.open(path, APPEND)


def replay(what: str, *record: Any) -> None:
    if what != "do":
        (responses if what == "key" else claims)[record[0]] = record[1]
        return
    path, args, then, key, apart = record
    response = apply(path, args, then)
    executed.add(key)
    if key and then < time.time() - 4:
        recovered.add(key)
    if key and not apart:
        responses[key] = response


def recover() -> None:
    time.sleep(option("load"))
    files["wal"], intact = os.open(WAL, APPEND, 0o644), 0
    with open(WAL, "rb") as lines:
        for line in lines:
            try:
                record = json.loads(line[:line.index(b"\n")])
            except ValueError:
                break
            intact += len(line)
            replay(*record)
    if "bug-token-reset" in ON and state.pop("token", 0):
        acted("tokens start again at 1")
    if "bug-ttl-lost" in ON:
        for hold in state.values():
            if isinstance(hold, dict) and hold.get("until"):
                hold.update(holder=None, until=1e18)
                acted("a recovered lock has no owner and no deadline")
    os.ftruncate(files["wal"], intact)
    os.fsync(files["wal"])
    os.fsync(os.open(sys.argv[1], os.O_RDONLY))


def main() -> None:
    if "access-log" in ON:
        open_access_log(ON["access-log"])
    if "upstream" not in ON:
        recover()
        spawn(work)
    if "bug-flush-every" in ON:
        spawn(flush_lazily)
    signal.signal(signal.SIGTERM, lambda *_: spawn(stop))
    server = socket.create_server(("", int(option("port", 8200))), backlog=128)
    while True:
        spawn(converse, server.accept()[0])


if __name__ == "__main__":
    main()
