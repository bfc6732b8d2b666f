#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks made-up histories of the workload api: each bug, and its correct twins."""
import json
import os
import random
import subprocess
import sys
from collections.abc import Callable
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import host  # noqa: E402

ORDEAL = os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal")
GONE, BROKEN = object(), object()  # a 404 and a 500


def encode(fields: dict[str, Any]) -> dict[str, Any]:
    return {k: ["json:", json.dumps(v)] if isinstance(v, (dict, list, float)) else v
            for k, v in fields.items()}


class History:
    def __init__(self, volatile: tuple[str, ...] = ()) -> None:
        self.events: list[dict[str, Any]] = []
        self.now_ns = self.episodes = 0
        self.prefix = ""
        self.note("api", encode({"operations": ["put", "get", "rare", "undrawn"],
                                 "left_out": {"halt": "ends the test"}, "volatile": [*volatile]}))

    def add(self, kind: str, function: str, fields: dict[str, Any], **more: Any) -> None:
        self.now_ns += 1_000_000
        self.events.append({"index": len(self.events), "time": self.now_ns, "type": kind,
                            "process": None, "f": function, "fields": fields} | more)

    def note(self, name: str, fields: dict[str, Any]) -> None:
        self.add("note", name, fields)

    def call(self, name: str, n: int, body: Any, node: int = 1, **more: Any) -> None:
        where = {"process": 0, "attempt": 1, "node": f"n{node}"}
        self.add("invoke", "call", encode({"prefix": self.prefix, "n": n, "name": name,
                                           "mutation": n >= 0, "request": {"n": n}} | more),
                 **where)
        if body is BROKEN:
            return self.add("fail", "call", {"status": 500}, error="http_500", **where)
        self.add("ok", "call", {"status": 404, "error": "http_404: no item 17"} if body is GONE
                 else encode({"status": 200, "body": body}), **where)

    def episode(self, replays: str = "", calls: int = 3) -> str:
        self.episodes += 1
        self.prefix = f"api{self.episodes:06}"
        self.note("api_episode", {"prefix": self.prefix, "seed": 1, "replays": replays,
                                  "partial": calls < 3})
        for n in range(calls):
            self.call("put" if n < 2 else "rare", n, {} if n < 2 else GONE)
        return self.prefix

    def stage(self, name: str, *nodes: Any, waited: bool = False, after_s: float = 0,
              serves: Any = False, **more: Any) -> None:
        """Each node gives its body twice, or the two bodies of a tuple."""
        self.now_ns += int(after_s * 1e9)
        self.note("api_stage", {"name": name, "disturbance": "kill of n1"} | more)
        for turn in range(2):
            for node, body in enumerate(nodes, 1):
                self.call("get", -1, body[turn] if isinstance(body, tuple) else body, node)
        if serves:
            self.call("get", -2, GONE if serves is True else serves, len(nodes))
        self.note("api_stage_end", {"waited": waited})


def replicas(a: Any, b: Any, *, first: tuple[Any, Any] = ({"v": 0}, {"v": 0}),
             replay: tuple[Any, Any] | None = None, last: tuple[Any, Any] | None = None,
             waited: bool = True, volatile: tuple[str, ...] = (), **more: Any) -> History:
    h = History(volatile)
    h.episode(calls=0)
    h.stage("before", *first, **more)
    origin = h.episode()
    h.stage("before", a, b, **more)
    h.episode(origin)
    h.stage("before", *(replay or (a, b)), **more)
    h.prefix = origin
    h.stage("before", *(last or (a, b)), waited=waited, **more)
    return h


def restart(before: Any, after: Any, *replays: tuple[Any, Any, Any], control_s: float = 9,
            waited: bool = True, stage: str = "after", serves: bool = False,
            **more: Any) -> History:
    """A replay has its bodies before, in the control, and after."""
    h = History()
    origin = h.episode()
    h.stage("before", before)
    h.stage(stage, after, after_s=3, waited=bool(more), serves=serves, **more)
    for first, control, last in replays or [(before, before, after)] * 2:
        h.episode(origin)
        h.stage("before", first)
        h.stage("control", control, after_s=control_s)
        if not more:
            h.call("put", 0, {})
            h.stage(stage, last, waited=waited, serves=serves)
    return h


def shrunk(shows_without_calls: bool) -> History:
    h = restart({"v": 1}, GONE)
    for calls in 1, 0:
        h.episode("api000001", calls)
        h.stage("before", {"v": 1})
        h.stage("after", GONE if calls or shows_without_calls else {"v": 1})
    return h


def retried(first: Any, second: Any, replays: int = 1) -> History:
    """No read shows what the retry has made."""
    h = History()
    for origin in ["", *["api000001"] * replays]:
        h.episode(origin)
        h.call("put", 3, first, keyed=True, noun="order")
        h.stage("before", V0)
        h.call("put", 3, second, keyed=True, noun="order")
        h.stage("resent", V0)
    return h


def rotated(returned: list[str]) -> History:
    """Each episode has its own tokens. The restart brings back the first."""
    h = History()
    for origin in "", "api000001", "api000001":
        h.episode(origin)
        tokens = {name: {"v": name * 20 + str(h.episodes)} for name in "ab"}
        for n, name in enumerate(returned, 3):
            h.call("put", n, tokens[name])
        h.stage("before", tokens["b"])
        h.stage("control", tokens["b"], after_s=9 if origin else 0)
        h.stage("after", tokens["a"], waited=True)
    return h


def unshrunk(apart: bool) -> History:
    """Two fields differ after many calls."""
    h = History()
    for origin, after in ("", {}), ("api000001", {}), ("api000001", {}), ("", {"aa": 1}):
        if apart or not after:
            h.episode(origin, calls=20)
            h.stage("before", {"aa": 1, "bb": 1})
            h.stage("control", {"aa": 1, "bb": 1}, after_s=9 if origin else 0)
            h.stage("after", after, waited=True)
    return h


def constant(*bodies: Any) -> History:
    h = History()
    for body in bodies:
        h.episode()
        h.stage("before", body)
        h.stage("after", body)
    return h


def listed(*pages: Any) -> History:
    """Only the last episode meets a restart."""
    h = History()
    for page in pages:
        h.episode()
        h.stage("before", page)
    h.stage("after", pages[-1])
    return h


def named(prefix: int) -> dict[str, Any]:
    return {"owner": f"api{prefix:06}-a"}


V0, V1, V2, V3 = ({"v": n} for n in range(4))
DIVERGES, CHANGES = "api_replicas: get ", "api_durability: get "
# The name, the history, and its signatures, "unknown", or why the field is ignored.
CASES: list[tuple[str, History, list[str] | str]] = [
    ("a value that is not replicated", replicas(V1, V0), [DIVERGES + "v"]),
    ("an object that is not", replicas(V1, GONE), [DIVERGES + "status"]),
    ("an item that is not", replicas([1, 2], [2], first=([], [])), [DIVERGES + "body"]),
    ("a field of an item, in another order",
     replicas([{"id": 1, "v": 1}, {"id": 2, "v": 0}], [{"id": 2, "v": 0}, {"id": 1, "v": 0}],
              first=([V0], [V0])), [DIVERGES + "*.v"]),
    ("a key that is data", replicas({"k20270110": 1}, {}), [DIVERGES + "*"]),
    ("a divergence that only a fault causes", replicas(V1, V0, replay=(V1, V1)), [DIVERGES + "v"]),
    ("a replica that is behind", replicas(V1, V0, last=(V1, V1)), []),
    ("one that had no time", replicas(V1, V0, waited=False), "unknown"),
    ("two shards", replicas(V1, GONE, shards=[0, 1]), []),
    ("the id of a node", replicas(V1, V2, first=(V1, V2)), "each node has its own"),
    ("a field that one node has", replicas(V1, {}, first=(V1, {})), "each node has its own"),
    ("a clock", replicas((V0, V2), (V1, V3)), "changes by itself"),
    ("a statistic", replicas(V1, V0, replay=(V2, V0)), "the same calls give other values"),
    ("each replica's timestamp", replicas(V1, V2, replay=(V3, V3)),
     "the same calls give other values"),
    ("a set", replicas([1, 2], [2, 1]), "only the order differs"),
    ("null and an empty list", replicas({"v": None, "w": 1}, {"v": [], "w": 1.0}), []),
    ("a declared field", replicas({"v": V1}, {"v": {}}, volatile=("g* v",)), "declared"),
    ("a declared field of another read", replicas(V1, V0, volatile=("put v",)), [DIVERGES + "v"]),
    ("a value that is not logged", restart(V1, V0), [CHANGES + "v"]),
    ("an object that returns", restart(GONE, V1), [CHANGES + "status"]),
    ("two fields with one cause", restart({"aa": 1, "bb": 1}, {}), [CHANGES + "aa"]),
    ("a value with the prefix",
     restart(named(1), {"owner": ""}, *[(named(n), named(n), {"owner": ""}) for n in (2, 3)]),
     [CHANGES + "owner"]),
    ("an expiry", restart(V1, GONE, (V1, GONE, GONE)), "changes by itself"),
    ("a control that is too short", restart(V1, GONE, control_s=1), "unknown"),
    ("a recovery that had no time", restart(V1, GONE, waited=False), "unknown"),
    ("a single repeat", restart(V1, V0, (V1, V1, V0)), "unknown"),
    ("a late effect", restart(GONE, V1, *[(V1, V1, V1)] * 2), "did not repeat"),
    ("a loss that a snapshot sometimes hides",
     restart(V1, V0, *[(V1, V1, V1), (V1, V1, V0)] * 2), [CHANGES + "v"]),
    ("a lost object whose body changes by itself",
     restart("1", GONE, *[("2", "3", GONE)] * 2), [CHANGES + "status"]),
    ("a lost list whose items have clocks",
     restart([V0], [], *[([V1], [V2], [])] * 2), [CHANGES + "body"]),
    ("a token that returns", rotated(["a", "b"]), [CHANGES + "v"]),
    ("one whose successor only reads show", rotated(["a"]), [CHANGES + "v"]),
    ("a token that no call got", rotated(["b"]), "the same calls give other values"),
    ("an object that one replica cannot read", replicas(V1, BROKEN, serves=V2),
     [DIVERGES + "status"]),
    ("a backup that fails all reads of data", replicas(V1, BROKEN, serves=True), []),
    ("a body's own status", restart({"status": 1}, {"status": 0}), [CHANGES + "body.status"]),
    ("an object that cannot be read again", restart(V1, BROKEN, serves=True), [CHANGES + "status"]),
    ("a node that has only internal errors", restart(V1, BROKEN), []),
    ("a job that a restart finishes", restart({"v": "IN_PROGRESS"}, {"v": "done"}),
     "work was under way"),
    ("two fields that always differ together", unshrunk(False), [CHANGES + "aa"]),
    ("a retry that makes another object", retried({"order_id": 1}, {"order_id": 2}),
     ["api_retries: put order_id"]),
    ("the same without a replay", retried({"id": 1}, {"id": 2}, 0), "unknown"),
    ("a retry with its own request id",
     retried({"id": 1, "request": {"id": 1}, "request_id": 1},
             {"id": 1, "request": {"id": 2}, "request_id": 2}), []),
    ("a term", restart(V1, V2, (V2, V2, V3)), "the same calls give other values"),
    ("a leader", restart(V1, V2, (V1, V1, V2), (V2, V2, V1)), "the same calls give other values"),
    ("a retry that takes effect", restart(V1, V2, stage="resent"), ["api_retries: get v"]),
    ("a loss in an upgrade", restart(V1, GONE, unrepeatable=True), [CHANGES + "status"]),
    ("a field that an upgrade adds", restart({}, V1, (V1, V1, V1), unrepeatable=True),
     "the same calls give other values"),
]


def check(work: str, h: History) -> dict[str, Any]:
    meta = {"system": "shop", "workload": "api", "model": "api", "scenario": "made-up",
            "nodes": ["n1", "n2"], "remembers": False}
    with open(work + "/history.jsonl", "w", encoding="utf-8") as out:
        for line in [{"ordeal-history": 1, "meta": meta}, *h.events]:
            print(json.dumps(line), file=out)
    done = subprocess.run([ORDEAL, "check", "--format=json", out.name], stdout=subprocess.PIPE,
                          check=False)
    assert done.returncode >= 0, f"signal {-done.returncode}"
    result: dict[str, Any] = json.loads(done.stdout or "{}")
    return result


def entry(result: dict[str, Any], name: str) -> Any:
    return next(c for c in result["checkers"] if c["checker"] == name)


def meets(result: dict[str, Any], expected: list[str] | str) -> bool:
    signatures = [f["signature"] for f in result.get("findings", [])]
    undecided = any(c["verdict"] == "unknown" and c["checker"].startswith("api_")
                    for c in result["checkers"])
    if isinstance(expected, list):
        return signatures == expected and not undecided
    if expected == "unknown":
        return not signatures and undecided
    return not signatures and not undecided and \
        expected in entry(result, "api_reach")["ignored"].values()


def survives_damage(work: str) -> bool:
    """Events are dropped, and fields get other types."""
    rng = random.Random(os.environ.get("ORDEAL_SEED", "1"))
    others = [None, -1, "", "api000001", [1], ["json:", "{"]]
    for _, h, _ in rng.sample(CASES, 20):
        h.events = [e for e in h.events if e["type"] != "note" or rng.random() < 0.9]
        for i, e in enumerate(h.events):
            e["index"] = i
            e["fields"] = {k: rng.choice([v] * 20 + others) for k, v in e["fields"].items()}
        check(work, h)
    return True


def main(work: str) -> None:
    def text(h: History) -> str:
        return str(check(work, h)["findings"][0]["text"])

    def reach() -> Any:
        return entry(check(work, replicas(V1, V1)), "api_reach")

    points: list[tuple[str, Callable[[], bool]]] = [
        ("a witness has the shortest replay", lambda: text(shrunk(False)).count("  put ") == 1),
        ("but none that others' calls explain", lambda: text(shrunk(True)).count("  put ") == 2),
        ("and the line that accepts it",
         lambda: 'api: {volatile: ["get aa", "get bb"]}' in text(restart({"aa": 1, "bb": 1}, {}))),
        ("the reach has the most frequent errors", lambda: reach()["never_succeeded"] == {
            "rare": "http_404: no item #", "undrawn": "not drawn"} and reach()["succeeded"] == 2),
        ("reads that never change prove nothing",
         lambda: [entry(check(work, constant(*bodies)), "api_durability")["verdict"] == "valid"
                  for bodies in ((V0, V0), (V0, V1), (V0, GONE))] == [False, True, True]),
        ("nor does a listing once its page is full",
         lambda: [entry(check(work, listed([1], [1, 2], last)), "api_durability")["verdict"]
                  == "valid" for last in ([1, 2], [1, 2, 3])] == [False, True]),
        ("a field that also differs alone is no part of another's finding",
         lambda: "bb" in check(work, unshrunk(True))["findings"][0]["signature"]),
        ("damaged histories crash nothing", lambda: survives_damage(work)),
    ]
    print(f"1..{len(CASES) + len(points)}")
    for name, h, expected in CASES:
        result = check(work, h)
        print(f"ok - {name}" if meets(result, expected) else f"not ok - {name}\n# {result}")
    for name, holds in points:
        print("ok" if holds() else "not ok", "-", name)


with host.work_directory() as directory:
    main(directory)
