#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What small histories say about liveness and fencing tokens, and whom they accuse."""
import itertools
import os
import random
import re
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../opportunities"))
from worlds import History, Json  # noqa: E402

Point = tuple[str, Any, Any]
RETRIES = {"remembers": True, "retries": {"for": "24h"}}


def signatures(h: History) -> list[str]:
    return [finding["signature"] for finding in h.analyze()["findings"]]


def add(h: History, number: int, amount: int, *outcomes: str, function: str = "add") -> None:
    """Each outcome is that of one attempt: 'ok', 'unknown', or the error of a failure."""
    for outcome in outcomes:
        same = {"process": len(h.events), "node": "n1", "op": f"{number:032x}"}
        h.record("invoke", function, {"key": 0, "value": amount, "mutation": True}, **same)
        if outcome in ("ok", "unknown"):
            h.record(outcome, function, {}, **same)
        else:
            h.record("fail", function, {}, error=outcome, **same)


def token_state(sequence: list[Any], **meta: str) -> Any:
    """None in the sequence is a kill. Three clients take turns."""
    h = History("mutex", **meta)
    for owner, token in enumerate(sequence):
        if token is None:
            h.fault("kill")
            continue
        h.done("acquire", {"lock": 0, "owner": 1000 - owner, "client": owner % 3}, {"token": token})
        h.done("release", {"lock": 0, "owner": 1000 - owner})
    return {item["property"]: item["state"] for item in h.analyze()["properties"]}.get(
        "fencing_tokens")


def tokens() -> Iterator[Point]:
    for name, sequence, expected in (
            ("rise", [1, 2, 3, 4, None, 5], "held"),
            ("start again after a kill", [1, 2, 3, None, 1, None, 1, 2], "violated"),
            ("repeat after a kill", [1, 2, 3, 4, None, 4], "violated"),
            ("fall once without a fault", [*range(20), 7], "violated"),
            ("repeat one time in five", [n - n // 5 for n in range(30)], "violated"),
            ("repeat four times in five", [n // 5 for n in range(30)], "violated"),
            ("never change", [1] * 5, "unknown"),
            ("change only at kills", [1, 1, None, 2, 2, None, 3, 3, None, 4, 4], "unknown"),
            ("come from two counters", [n // 2 + n % 2 * 20 for n in range(30)], "unknown")):
        yield f"fencing tokens that {name}", token_state(sequence, tokens="fencing"), (
            "held" if expected == "held" else "violated")
        for base, spell in (0, int), (0, str), (2**60, int), (2**63 - 3, str):
            shifted = [None if n is None else spell(base + n) for n in sequence]
            yield (f"tokens from {spell(base)!r} that {name}",
                   token_state(shifted, tokens="undeclared"), expected)
    scattered = [n * 10**7 for n in (70, 12, 55, 81, 3, 40)]
    for declared, sequence, state in (
            ("undeclared", scattered, "untested"), ("fencing", scattered, "violated"),
            ("undeclared", [1000, 999, 998], "untested"), ("handles", [2, 1, 1], None),
            ("undeclared", ["31", "2f", "17"], None), ("fencing", ["h1"], "unknown")):
        yield f"{declared} tokens {sequence}", token_state(sequence, tokens=declared), state
    rng = random.Random(1)
    for name, sequence, state in (
            ("the ids of three sessions", [412, 415, 413] * 8, "untested"),
            ("random numbers that may repeat", [rng.randrange(300) for _ in range(40)], "untested"),
            ("large ids with the prefix of a node",
             [9 << 56, (9 << 56) + 1, (9 << 56) + 2, None, *range(3 << 56, (3 << 56) + 20)],
             "untested"),
            ("an uptime", [n and 10**6 * n for n in [1, 3, 5, 7, None] * 8], "violated"),
            ("a clock that steps back", [2**60 + n for n in (10, 20, 30, 40, 15, 50)], "unknown"),
            ("counters that lie far apart", [n // 2 + n % 2 * 10**6 for n in range(30)], "unknown"),
            ("two skewed clocks", [100 * n + n % 2 * 150 for n in range(40)], "unknown")):
        yield f"undeclared tokens are {name}", token_state(sequence, tokens="undeclared"), state
    yield "ids of leases in an older history", token_state([2**60 + 5, 2**60]), "untested"


def issued(issue: Callable[..., int], **meta: str) -> Any:
    """Five clients ask two nodes for three locks."""
    h, rng = History("mutex", nodes=["n1", "n2"], **meta), random.Random(1)
    for owner in range(1000, 1090):
        lock, client, node = rng.randrange(3), rng.randrange(5), rng.randrange(2)
        holder = {"lock": lock, "owner": owner}
        h.record("ok", fields={"token": issue(lock=lock, client=client, node=node)},
                 **h.invoke("acquire", holder | {"client": client}, f"n{node + 1}"))
        h.done("release", holder)
    return {item["property"]: item["state"] for item in h.analyze()["properties"]}.get(
        "fencing_tokens")


def counters(block: int = 0) -> Callable[[int], int]:
    """Returns a counter for each key. With 'block', they cache blocks of one sequence."""
    last: dict[int, int] = {}
    blocks = itertools.count(0, block)

    def count(key: int) -> int:
        cached = last.get(key, 0)
        last[key] = 1 + (next(blocks) if block and cached % block == 0 else cached)
        return last[key]
    return count


def issuers() -> Iterator[Point]:
    for name, block, issue, state in (
            ("count for each lock", 0, lambda count, lock, **_: count(lock), "held"),
            ("name their lock", 0, lambda count, lock, **_: lock, "untested"),
            ("name their node's session", 0, lambda count, node, **_: 412 + node, "untested"),
            ("count for each client", 0, lambda count, client, **_: count(client), "untested"),
            ("are cached by clients", 50, lambda count, client, **_: count(client), "unknown"),
            ("are cached by nodes", 20, lambda count, node, **_: count(node), "unknown"),
            ("count in each process of a server", 0,
             lambda count, client, **_: count(client % 2), "unknown"),
            ("are stale at one node", 0, lambda count, node, **_: node or count(0), "unknown")):
        yield (f"undeclared tokens {name}",
               issued(partial(issue, counters(block)), tokens="undeclared"), state)
    # A correct service with such handles, and one whose fencing tokens are broken, record the same.
    for name, issue in (("a constant, or a counter that is stuck", lambda count, **_: 1),
                        ("each node's handles, or a counter that nodes do not share",
                         lambda count, node, **_: count(node))):
        yield f"only the key decides on {name}", [
            issued(partial(issue, counters()), tokens=key)
            for key in ("undeclared", "handles", "fencing")], ["unknown", None, "violated"]


def stock() -> Iterator[Point]:
    def audit(pause_ms: int, *codes: str) -> History:
        h = History("reservations")
        reserve = {"resource": 0, "stock": 3, "ttl_ms": 3000}
        h.done("reserve", reserve | {"holder": 9})
        h.done("release", {"resource": 0, "holder": 9})
        h.record("note", "ready", {"serves": True})
        for holder, code in enumerate(codes):
            h.ms += pause_ms
            h.done("reserve", reserve | {"holder": holder}, {"code": code})
        h.record("note", "host", {"starved": "busy", "span_ms": h.ms})
        h.record("note", "audit", {"stalled": "refused" in codes, "waited_ns": h.ms * 10**6})
        return h

    for name, h, expected in (
            ("held at once", audit(0, "ok", "ok", "ok"), ("held", 3, 0)),
            ("granted as the last one expires", audit(4000, "ok", "ok", "ok"), ("untested", 1, 2)),
            ("refused promptly on a starved host", audit(4000, "refused", "refused"),
             ("violated", 0, 0))):
        leak = next(one for one in h.analyze()["properties"] if one["property"] == "pool_leak")
        units = leak.get("obligations", {})
        yield (f"units that are {name}",
               (leak["state"], units.get("met", 0), units.get("excused", 0)), expected)


def healed() -> History:
    h = History("counter", **RETRIES)
    add(h, 1, 1, "ok")
    add(h, 2, 1, "unknown")
    h.record("note", "ready", {"serves": True})
    return h


def liveness() -> Iterator[Point]:
    waited: Json = {"waited_ns": 20 * 10**9}
    for outcome, expected in ("in_progress", ["availability: stuck-key"]), ("http_500", []):
        h = healed()
        h.ms += 20000
        add(h, 2, 1, outcome)
        h.record("note", "unresolved", waited)
        yield f"retries that end with {outcome}", signatures(h), expected
    h = healed()
    h.ms += 20000
    add(h, 1, 1, "in_progress")
    h.record("note", "unresolved", waited)
    yield "an acknowledged key that stays in progress", signatures(h), ["availability: stuck-key"]
    for starved, extended, counts in (0, 0, True), (6, 0, False), (6, 6, True), (18, 10, False):
        h = healed()
        h.ms += 20000
        h.record("note", "host", {"starved": "busy", "span_ms": 1000 * starved})
        h.record("note", "outage", waited | {"function": "add", "extended_ns": extended * 10**9})
        yield (f"an outage with {starved} s of starvation, {extended} s made up for",
               signatures(h), ["availability: partial-outage"] * counts)
    for error, expected in ("http_404: gone", ["availability: no-reads"]), ("http_503", []):
        h = healed()
        h.ms += 30000
        h.record("unknown", fields={}, error=error, **h.invoke("read", {"key": 0}))
        h.record("note", "host", {"starved": "busy", "span_ms": 20000})
        h.record("note", "unread", waited | {"refused": True})
        yield f"final reads with {error} on a starved host", signatures(h), expected


def hints() -> Iterator[Point]:
    for kind, exits, expected in (("fatal", True, {"exits", None}), ("assertion", True, {None}),
                                  ("fatal", False, {"ignore", "recovery_s"}),
                                  ("assertion", False, {None})):
        h = History("counter")
        h.record("note", "services", {})
        add(h, 1, 1, "ok")
        h.record("note", "log", {"kind": kind, "text": "x", "finding": True}, node="n1")
        if exits:
            h.record("note", "exit", {"service": "db", "signal": 6}, node="n1")
        h.record("note", "ready", {"missing": "n1", "nodes": "n1"})
        yield (f"the hints after {'an exit' if exits else 'a report'} ({kind})",
               {finding.get("setting") for finding in h.analyze()["findings"]}, expected)


def accusations() -> Iterator[Point]:
    """The retried operation 2 adds 4, and the read is too high by 'excess'."""
    for name, others, excess, expected in (("the only operation", [], 4, [2]),
                                           ("the only amount that fits", [5], 4, [2]),
                                           ("one of two equal amounts", [4], 4, [2, 3]),
                                           ("a recovery that may replay", [], 4, [1, 2]),
                                           ("an amount that does not fit", [1, 1], 2, [2, 3, 4])):
        h = History("counter", **RETRIES)
        add(h, 1, 4, "ok")
        h.done("read", {"key": 0}, {"value": 4})
        if "recovery" in name:
            h.fault("kill")
        add(h, 2, 4, "unknown", "ok")
        for number, amount in enumerate(others, 3):
            add(h, number, amount, "ok")
        h.done("read", {"key": 0}, {"value": 8 + sum(others) + excess})
        found = h.analyze()["findings"][0]
        yield (f"a retry with {name}",
               ([int(op, 16) for op in found.get("accused", [])], "one of" in found["text"]),
               (expected, len(expected) > 1))


def fitting_retries() -> Iterator[Point]:
    """The counter is 2 too high. A concurrent add lets a retry of 5 fit the first read too."""
    for amounts, named in ((5, 2), [2]), ((2, 2), [1, 2]):
        h = History("counter", **RETRIES)
        for number, amount in enumerate(amounts, 1):
            add(h, number, amount, "unknown", "ok")
        concurrent = h.invoke("add", {"key": 0, "value": 3})
        h.done("read", {"key": 0}, {"value": sum(amounts) + 5})
        h.record("ok", fields={}, **concurrent)
        h.done("read", {"key": 0}, {"value": sum(amounts) + 5})
        text = h.analyze()["findings"][0]["text"]
        yield (f"retries of {amounts}",
               [n for n in (1, 2) if re.search(rf"of add 0*{n} ", text)], named)


def redeliveries() -> Iterator[Point]:
    for promised, killed in (True, True), (True, False), (False, True):
        h = History("set-full", at_least_once=promised)
        add(h, 1, 7, "ok")
        if killed:
            h.fault("kill")
        h.done("read", {"key": 0}, {"value": [7, 7]})
        yield (f"an element twice: at_least_once {promised}, kill {killed}", signatures(h),
               [] if promised and killed else ["set-full: duplicated"])


def leases() -> Iterator[Point]:
    for first, findings in ("unknown", 0), ("fail", 1):
        h = History("lease", **RETRIES)
        for outcome in first, "ok":
            same = {"process": len(h.events), "node": "n1", "op": f"{1:032x}"}
            h.ms += 3000
            h.record("invoke", "acquire", {"lock": 0, "owner": 1, "ttl_ms": 1000, "mutation": True},
                     **same)
            h.record(outcome, "acquire", {}, **same)
        h.done("acquire", {"lock": 0, "owner": 2, "ttl_ms": 1000})
        yield (f"a lease is granted again just after the retry of '{first}'",
               sum("lease" in one for one in signatures(h)), findings)


def lost_leases() -> Iterator[Point]:
    for error, between, expected in (
            ("http_409", "nothing", "broken"), ("http_409", "a kill", "excused"),
            ("http_409", "a downstream fault", "broken"), ("http_409", "its TTL", "met"),
            ("http_409", "as many renewals as any", "met"),
            ("http_429", "nothing", "met"), ("no_leader", "nothing", "met")):
        h = History("lease")
        for owner in 1, 2:
            lease = {"lock": owner, "owner": owner}
            h.done("acquire", lease | {"ttl_ms": 4000})
            if owner == 1 or "renewals" in between:
                h.done("renew", lease)
        if between in ("a kill", "a downstream fault"):
            h.fault("kill" if between == "a kill" else "downstream-error")
        h.ms += 4000 * (between == "its TTL")
        h.record("fail", fields={}, error=error, **h.invoke("renew", lease))
        yield (f"a renewal gets {error} after {between}",
               [one["obligations"].get(expected) for one in h.analyze()["properties"]
                if one["property"] == "lost_lease"], [1 + (expected == "met")])


def failovers() -> Iterator[Point]:
    """n1 stays down until its last write is overwritten, so no final read misses that."""
    for successor, lost in ("n2", True), ("n3", False):
        h = History("cas-register", nodes=["n1", "n2", "n3"])
        for value in 1, 2:
            h.done("write", {"key": 0, "value": value})
        h.record("fault", "kill", {"id": 1, "nodes": ["n1"], "stage": "injected"})
        for value in 3, 4, 5:
            h.ms += 1000
            h.record("ok", fields={}, **h.invoke("write", {"key": 1, "value": value}, successor))
            h.record("ok", fields={"value": 1}, **h.invoke("read", {"key": 0}, "n2"))
        yield (f"n2 keeps missing a write after {successor} took over",
               "linearizable: cas-register, lost write" in signatures(h), lost)


def overwritten_losses() -> Iterator[Point]:
    """Key 0 has its old value after a fault, and is overwritten at once."""
    def read(h: History, key: int, value: int) -> None:
        h.done("read", {"key": key}, {"value": value})

    for name, fault, lag_ms, returns, suspect in (
            ("a kill", "kill", 0, False, True), ("a pause", "pause", 0, False, False),
            ("a kill, and comes back", "kill", 0, True, False),
            ("a kill, beside a short-lived cache", "kill", 100, False, True),
            ("a kill, beside a long-lived cache", "kill", 2000, False, False)):
        h = History("cas-register", workload="register")
        for key, value in (1, 11), (1, 12):
            h.done("write", {"key": key, "value": value})
        h.ms += lag_ms
        read(h, 1, 11 if lag_ms else 12)
        for value in 1, 2:
            h.done("write", {"key": 0, "value": value})
        h.fault(fault)
        h.ms += 1000
        h.done("write", {"key": 1, "value": 13})
        read(h, 1, 13)
        read(h, 0, 1)
        if returns:
            read(h, 0, 2)
        h.done("write", {"key": 0, "value": 3})
        read(h, 0, 3)
        yield (f"a write is missed after {name}", sorted(signatures(h)),
               ["linearizable: register, stale read"]
               + ["linearizable: register, stale read or lost write"] * suspect)


def real_numbers() -> Iterator[Point]:
    for model, text, verdict in (("counter", "7.0", "valid"), ("counter", "8.0", "invalid"),
                                 ("set-full", "[7.0]", "valid")):
        h = History(model)
        add(h, 1, 7, "ok")
        h.done("read", {"key": 0}, {"value": ["json:", text]})
        yield f"a read of {text} after 7 was added", h.analyze()["verdict"], verdict


def hidden_duplicates() -> Iterator[Point]:
    for open_amount, expected in (2, "held"), (9, "untested"):
        h = History("pn-counter", stale_reads=True, **RETRIES)
        add(h, 1, 5, "ok", "ok")
        add(h, 2, open_amount, "unknown")
        h.record("note", "phase", {"name": "sweep"})
        h.done("read", {"key": 0}, {"value": 5})
        states = {item["property"]: item["state"] for item in h.analyze()["properties"]}
        yield (f"a retry of 5 beside an indeterminate {open_amount}",
               states.get("duplicate_execution"), expected)


def lost_retries() -> Iterator[Point]:
    """A write is acknowledged to its retry, and no read shows it."""
    for model, write, read, empty in (("set-full", "add", "read", [1]),
                                      ("counter", "add", "read", 1),
                                      ("cas-register", "write", "read", 1),
                                      ("total-queue", "enqueue", "drain", None)):
        for order, blamed in ("KWR", True), ("WRKR", True), ("WKR", False):
            h = History(model, **RETRIES)
            h.done(write, {"key": 0, "value": 1})
            left = [1]
            for step in order:
                if step == "K":
                    h.fault("kill")
                elif step == "W":
                    add(h, 7, 2, "unknown", "ok", function=write)
                else:
                    h.done(read, {"key": 0}, {"value": empty or left})
                    left = []
            h.record("note", "phase", {"name": "sweep2"})
            h.done(read, {"key": 0}, {"value": empty or []})
            found = signatures(h)
            yield (f"{model}: the order {order} of write, kill and read",
                   (bool(found), "duplicate_execution: duplicate without effect" in found),
                   (True, blamed))


def main() -> None:
    points = [*tokens(), *issuers(), *liveness(), *hints(), *accusations(), *redeliveries(),
              *leases(), *real_numbers(), *hidden_duplicates(), *stock(), *fitting_retries(),
              *lost_leases(), *failovers(), *overwritten_losses(), *lost_retries()]
    for number, (name, result, expected) in enumerate(points, 1):
        print(f"{'ok' if result == expected else 'not ok'} {number} - {name}")
        if result != expected:
            print(f"# expected {expected}, got {result}")
    print(f"1..{len(points)}")


if __name__ == "__main__":
    main()
