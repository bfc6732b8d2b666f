# SPDX-License-Identifier: Apache-2.0
"""Registers, sets, queues, a bank and ids, in one write-ahead log.

Each word of $BUG is a bug that shows in every run.
"""
import json
import os
import socket
import sys
import threading
import time

BUGS, PATH = os.environ.get("BUG", "").split(), sys.argv[1] + "/wal"
values, lists, counts = {}, {}, {}


def read(capability, key):
    if capability == "bank":
        balances = [[account, balance] for account, balance in values.items()]
        if "negative" in BUGS and len(balances) > 1:
            balances[0][1] -= 1000
            balances[1][1] += 1000
        return balances
    if capability == "set":
        found = lists.get(key, [])
        return found + found[:1] * ("duplicate" in BUGS) + [987654321] * ("invent" in BUGS)
    return 987654321 if "invent" in BUGS else values.get(key)


def apply(f, capability, key=0, value=None, expected=None, **args):
    if f == "read":
        return {"value": read(capability, key)}
    counts[f] = counts.get(f, 0) + 1
    if "lose" in BUGS and f in ("write", "add", "enqueue") and counts[f] % 2 == 0:
        return {}
    if f == "cas" and values.get(key) != expected:
        return {"code": "value_mismatch"}
    if f in ("write", "cas"):
        values[key] = value
    elif f == "add":
        lists.setdefault(key, []).append(value)
    elif f == "enqueue":
        lists.setdefault(key, []).extend(
            [value] + [value] * ("duplicate" in BUGS) + [value + 10**9] * ("invent" in BUGS))
    elif f == "dequeue":
        return {"value": lists[key].pop(0)} if lists.get(key) else {}
    elif f == "drain":
        return {"value": lists.pop(key, [])}
    elif f == "generate":
        return {"value": counts[f] // (2 if "duplicate" in BUGS else 1)}
    elif f == "transfer":
        if args["from"] is not None:
            if values.get(args["from"], 0) < args["amount"]:
                return {"code": "insufficient_funds"}
            values[args["from"]] -= 0 if "invent" in BUGS else args["amount"]
        values[args["to"]] = values.get(args["to"], 0) + args["amount"]
    return {"code": "ok"}


def serve(request):
    if request["f"] != "read":
        wal.write(json.dumps(request) + "\n")
        wal.flush()
        os.fsync(wal.fileno())
    result = apply(**request)
    if "deny" in BUGS and request["f"] in ("write", "add") and counts[request["f"]] > 4:
        return {"outcome": "fail", "error": "refused", "again": False}
    return {"outcome": "ok", "result": result}


def flush_metrics():
    return {}["metrics"]


wal = open(PATH, "a+")
os.fsync(os.open(sys.argv[1], os.O_RDONLY))
wal.seek(0)
whole = wal.read().rpartition("\n")[0]
wal.truncate(len(whole) + bool(whole))
for line in whole.splitlines():
    apply(**json.loads(line))
if "exception" in BUGS:
    threading.Thread(target=flush_metrics).start()
if "fatal" in BUGS:
    print("BUG: page 17 is torn", flush=True)
if "assertion" in BUGS:
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as sdk:
        print(json.dumps({"antithesis_assert": {
            "hit": True, "must_hit": True, "assert_type": "always", "display_type": "Always",
            "message": "terms grow", "id": "terms grow", "condition": False}}), file=sdk)

listener = socket.create_server(("", 7000), backlog=128)
while True:
    try:
        with listener.accept()[0] as client:
            client.settimeout(1)
            time.sleep(0.002)  # keeps the load of a hunt low
            answer = serve(json.loads(client.makefile("rb").readline()))
            client.sendall(json.dumps(answer).encode() + b"\n")
    except (OSError, ValueError):
        pass
    if "exit" in BUGS and counts.get("write", 0) > 5 and not os.path.exists(PATH + ".exited"):
        open(PATH + ".exited", "w").close()
        os._exit(3)
