# SPDX-License-Identifier: Apache-2.0
"""A store for oracles.sh that lives in its clients: oracles-client.py DEFECT...

Its state is a list of acknowledged writes in the file 'state'. Most defects begin when the list
has 40 entries.
"""

import fcntl
import json
import sys
from typing import Any

DEFECTS = sys.argv[1:]
Json = dict[str, Any]


def fail(error: str, **more: Any) -> Json:
    return {"outcome": "fail", "error": error, **more}


def status(node: str, late: bool) -> Json:
    if "no-terms" in DEFECTS:
        return {"role": "primary"}
    if "two-primaries" in DEFECTS:
        return {"role": "backup" if node == "n3" else "primary", "term": 7}
    if "leader-only" in DEFECTS:
        return {"role": "primary" if node == ("n2" if late else "n1") else "backup",
                "term": 1 + late}
    return {"role": "primary" if node == "n1" else "backup", "term": 1}


def position(node: str, count: int) -> Json:
    """A lazy n3 hears of a commit with the next one; a lagging n3 stops at 20."""
    if {"emptied", "witness"} & set(DEFECTS):
        count = 0 if node == "n3" and (count >= 40 or "witness" in DEFECTS) else count + 1
        return {"commit": count, "digest": count}
    if node == "n3":
        count = min(count, 20) if "lagging" in DEFECTS else max(count - 1, 0)
    return {"commit": count, "digest": count} if {"lazy", "lagging"} & set(DEFECTS) else {}


def refusal(node: str, writes: bool, late: bool) -> Json | None:
    if "leader-only" in DEFECTS and status(node, late)["role"] == "backup":
        return fail("not_leader")
    if "read-only" in DEFECTS and writes:
        return fail("read_only", again=False)
    stuck = {"stuck": True, "stuck-node": writes and node == "n3", "unreadable": not writes}
    if late and any(map(stuck.get, DEFECTS)):
        return fail("error_3100")
    if late and writes and "full" in DEFECTS:
        return fail("no_space")
    return None


def attempt(question: Json) -> Json:
    node, function, args = question["node"], question["function"], question["args"]
    with open("state", "a+", encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        state = [json.loads(line) for line in file]
        late = len(state) >= 40
        if function == "status":
            return {"outcome": "ok", "result": status(node, late) | position(node, len(state))}
        writes = function == "add" or (
            function == "txn" and any(step[0] != "r" for step in args["value"]))
        if refused := refusal(node, writes, late):
            return refused
        if function == "txn":
            return {"outcome": "ok",
                    "result": {"value": [["r", step[1], []] for step in args["value"]]}}
        if writes:
            print(json.dumps([args["key"], args["value"]]), file=file)
            return {"outcome": "ok"}
    if "hole" in DEFECTS and node == "n2":
        del state[:5]
    return {"outcome": "ok",
            "result": {"value": [value for key, value in state if key == args["key"]]}}


sys.stdin.readline()
print(json.dumps({"protocol": 1}), flush=True)
for asked in map(json.loads, sys.stdin):
    print(json.dumps({"id": asked["id"], **attempt(asked)}), flush=True)
