#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What small histories say about liveness and fencing tokens, and whom they accuse."""
import os
import re
import sys
from collections.abc import Iterator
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
    for name, sequence in (
            ("start again after a kill", [1, 2, 3, None, 1, None, 1, 2]),
            ("repeat after a kill", [1, 2, 3, 4, None, 4]),
            ("fall once without a fault", [*range(20), 7]),
            ("never change", [1] * 5),
            ("come from two counters", [n // 2 + n % 2 * 20 for n in range(30)]),
            ("are scattered", [n * 10**7 for n in (70, 12, 55, 81, 3, 40)]),
            ("are the ids of three sessions", [412, 415, 413] * 8)):
        for base, spell in (0, int), (0, str), (2**60, int), (2**63 - 3, str):
            shifted = [None if n is None else spell(base + n) for n in sequence]
            yield f"only the key decides on tokens from {spell(base)!r} that {name}", [
                token_state(shifted, tokens=key)
                for key in ("undeclared", "handles", "fencing")], ["unknown", None, "violated"]
    for declared, sequence, state in (
            ("undeclared", [1, 2, 3, 4, None, 5], "held"), ("fencing", [1, 2, None, 5], "held"),
            ("undeclared", ["31", "2f", "17"], None), ("fencing", ["h1"], "unknown")):
        yield f"{declared} tokens {sequence}", token_state(sequence, tokens=declared), state
    yield "ids of leases in an older history", token_state([2**60 + 5, 2**60]), None


def outcome(h: History) -> tuple[str, list[str]]:
    """Returns the verdict, and the lenient lines of YAML that it offers."""
    analysis = h.analyze()
    return analysis["verdict"], sorted({key["lenient"] for one in analysis["checkers"]
                                        for key in one.get("unset_keys", [])})


def exits() -> Iterator[Point]:
    def ended(service: str = "api", after_s: int = 1, hit: str = "n1", **how: Any) -> History:
        h = History("counter", nodes=["n1", "n2"], exits="undeclared",
                    stores=[{"node": "n1", "service": "db"}])
        h.record("note", "services", {})
        add(h, 1, 1, "ok")
        for stage in "journalled", "injected", "proved", "healed", "proved_healed":
            h.record("fault", "kill", {"id": 1, "stage": stage, "nodes": [hit]})
        h.ms += 1000 * after_s
        h.record("note", "exit", {"service": service} | (how or {"status": 1}), node="n2")
        return h

    open_key: tuple[str, list[str]] = "unknown", ["exits: [1]"]
    crash: tuple[str, list[str]] = "invalid", []
    yield "an exit while the store is down", outcome(ended()), open_key
    h = ended()
    h.ms += 45000
    h.record("note", "ready", {"missing": "n2", "nodes": "n2", "waited_ns": 45 * 10**9})
    yield "nobody restarts that daemon", outcome(h), open_key
    h.meta.pop("exits")
    yield "with the key, both are violations", len(signatures(h)), 2
    yield "an exit long after that", outcome(ended(after_s=20)), crash
    yield "an exit after the daemon's own fault", outcome(ended(hit="n2")), crash
    yield "the store's own exit", outcome(ended("db")), crash
    yield "a signal", outcome(ended(signal=6)), crash
    h = ended()
    h.record("note", "log", {"kind": "assertion", "text": "x", "finding": True}, node="n2")
    yield "an exit with a failed assertion", outcome(h), crash
    h = ended()
    h.ms += 60000
    h.record("note", "exit", {"service": "api", "status": 1}, node="n2")
    yield "the same status comes without a fault too", outcome(h), crash


def takeovers() -> Iterator[Point]:
    def stalled(failover: object, primary: bool = True, promoted: bool = False) -> History:
        h = History("counter", nodes=["n1", "n2", "n3"], failover=failover)
        add(h, 1, 1, "ok")
        for role in (2, 1) * promoted:
            h.record("note", "status", {"role": role}, node="n1")
        for stage in "journalled", "injected", "proved":
            h.record("fault", "kill", {"id": 1, "stage": stage, "nodes": ["n1"],
                                       "primary": primary})
        h.ms += 45000
        h.record("note", "quorum", {"stalled": True, "faulty": "n1", "waited_ns": 45 * 10**9})
        return h

    yield "no node takes over from the primary", [
        outcome(stalled(one)) for one in (True, "undeclared", False)], [
        ("invalid", []), ("unknown", ["failover: false"]), ("valid", [])]
    yield "a lost backup needs no failover", outcome(stalled("undeclared", False)), ("invalid", [])
    yield "a system that has failed over before", outcome(stalled("undeclared", promoted=True)), (
        "invalid", [])


def recoveries() -> Iterator[Point]:
    def waited(*notes: tuple[str, Json], **meta: Any) -> History:
        h = History("counter", **{"recovery_s": "undeclared", "recovery_ns": 45 * 10**9} | meta)
        add(h, 1, 1, "ok")
        h.ms += 135000
        for name, fields in notes:
            h.record("note", name, fields | {"waited_ns": 60 * 10**9})
        return h

    late: tuple[str, Json] = "late", {"text": "all nodes served"}
    ready: tuple[str, Json] = "ready", {"serves": True}
    yield "a late recovery", outcome(waited(late, ready)), ("unknown", ["recovery_s: 135"])
    longest: tuple[str, list[str]] = "unknown", ["recovery_s: 600"]
    missing: tuple[str, Json] = "ready", {"missing": "n1"}
    yield "none while the run waits", outcome(waited(missing)), longest
    yield "none, with the key", outcome(waited(missing, recovery_s=None)), ("invalid", [])
    yield "a late start, and then no write", outcome(
        waited(late, ready, ("progress", {"stalled": True}))), longest
    for seconds, expected in ((40, ("valid", [])), (60, ("unknown", ["recovery_s: 135"])),
                              (140, longest), (610, ("invalid", []))):
        h = History("counter", recovery_s="undeclared", recovery_ns=45 * 10**9)
        h.record("note", "phase", {"name": "load"})
        for number in range(seconds + 100):
            h.ms += 1000
            add(h, number + 1, 1, "http_500" if 50 <= number < 50 + seconds else "ok")
        h.record("note", "phase", {"name": "heal"})
        h.record("note", *ready)
        yield f"a stall of {seconds} s during the load", outcome(h), expected


def holds() -> Iterator[Point]:
    def taken_over(after_ms: int, refused_ms: int = 0, **meta: Any) -> History:
        """A hold of another resource is defended for 'refused_ms'."""
        h = History("reservations", **{"ttl_ms": "undeclared"} | meta)
        h.done("reserve", {"resource": 1, "holder": 1})
        h.ms += refused_ms
        h.done("reserve", {"resource": 1, "holder": 2}, {"code": "refused"})
        h.done("reserve", {"resource": 0, "holder": 3})
        h.ms += after_ms
        h.done("reserve", {"resource": 0, "holder": 4})
        return h

    violation: tuple[str, list[str]] = "invalid", []
    yield "a hold of 300 ms", outcome(taken_over(300, 279)), ("unknown", ["ttl_ms: 140"])
    yield "nothing shows that holds last", outcome(taken_over(5)), ("unknown", ["ttl_ms: 1"])
    yield "another hold has lasted much longer", outcome(taken_over(5, 279)), violation
    yield "the TTL is set", outcome(taken_over(300, 279, ttl_ms=2000)), violation
    for expired, expected in (False, violation), (True, ("unknown", ["ttl_ms: 1"])):
        h = taken_over(100)
        h.record("note", "hold_time", {"held_ms": 2000, "expired": expired})
        yield f"a measured hold that has expired: {expired}", outcome(h), expected
    for model in "mutex", "lease":
        for ttl, verdict in ("undeclared", "unknown"), (None, "invalid"):
            h = History(model, ttl_ms=ttl)
            for owner in 1, 2:
                h.done("acquire", {"lock": 0, "owner": owner, "ttl_ms": 4000})
                h.ms += 500
            yield f"two holders of a {model} whose TTL is {ttl}", outcome(h)[0], verdict


def codes() -> Iterator[Point]:
    def rivals(model: str, result: Json) -> Json:
        h = History(model)
        h.done("acquire", {"lock": 0, "owner": 1, "ttl_ms": 4000})
        h.done("acquire", {"lock": 0, "owner": 2, "ttl_ms": 4000}, result)
        h.done("release", {"lock": 0, "owner": 1})
        return h.analyze()

    for model in "mutex", "lease":
        yield f"only the code ok grants a {model}", [
            rivals(model, {"code": code})["verdict"] for code in ("ok", "refused", "busy")], [
            "invalid", "valid", "valid"]
        yield "a witness has the whole result", [
            one["text"] for one in rivals(model, {"queued_behind": 1})["core"]
            if "by 2" in one["text"]], ['acquire 0 by 2: ok {"queued_behind" 1}']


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


def leased_slots() -> Iterator[Point]:
    def pool(**meta: Any) -> History:
        return History("reservations", picks={"fenced": True}, tokens="fencing", **meta)

    def grant(h: History, holder: int, slot: int = 0, ttl_ms: int = 4000) -> None:
        h.done("allocate", {"holder": holder} | ({"ttl_ms": ttl_ms} if ttl_ms else {}),
               {"value": slot, "token": holder})

    def claim(h: History) -> Json:
        return next(one for one in h.analyze()["properties"]
                    if one["property"] == "double_allocation")

    def met(h: History, moment: str) -> int:
        return sum(one["count"] for one in claim(h)["triggers"] if one["moment"] == moment)

    def stepped(limit_ns: int, *steps_ms: int) -> str:
        h = pool(max_clock_skew_ns=limit_ns)
        grant(h, 1)
        for number, step in enumerate(steps_ms):
            h.record("fault", "clock-bump", {"id": number, "stage": "journalled", "step_ms": step})
        grant(h, 2)
        return outcome(h)[0]

    yield "a clock excuses an early expiry only beyond the promise", [
        stepped(0, 1000), stepped(2 * 10**9, 2000), stepped(2 * 10**9, 3000),
        stepped(2 * 10**9, 2000, -1000), stepped(2**63 - 1, 600000, -600000)], [
        "valid", "invalid", "valid", "valid", "invalid"]
    for after_ms, expected in (50, ("invalid", [])), (900, ("unknown", ["ttl_ms: 800"])):
        h = pool(ttl_ms="undeclared")
        grant(h, 1, ttl_ms=0)
        h.ms += after_ms
        grant(h, 2, ttl_ms=0)
        yield f"a slot without 'ttl_ms' is granted again after {after_ms} ms", outcome(h), expected
    for h in pool(), History("slots"):
        for holder in 1, 2, 3:
            grant(h, holder, holder)
        yield "fresh slots, one after another, are no opportunity", claim(h)["opportunities"], 0
        h.done("free", {"value": 1, "holder": 1})
        grant(h, 4, 1)
        yield "a reused one is", (claim(h)["opportunities"], met(h, "reuse")), (1, 1)
    for freed in False, True:
        h = pool()
        grant(h, 1)
        if freed:
            h.done("free", {"value": 0, "holder": 1})
        h.ms += 5000
        h.fault("power-cut")
        grant(h, 2)
        yield "only a free empties the pool for a restart", met(h, "empty-restart"), freed
    for restarts in False, True:
        h = pool()
        grant(h, 1)
        h.done("allocate", {"holder": 2}, {"value": None})
        if restarts:
            h.fault("kill")
        h.ms += 2500
        h.done("renew", {"value": 0, "holder": 1, "ttl_ms": 4000})
        h.ms += 2800
        h.done("allocate", {"holder": 3}, {"value": None})
        yield "a restart may stand in for a renewal", (
            "renewals past the first TTL" in claim(h)["untested_for"]), restarts
    for wait_ms in 100, 5000:
        h = pool(max_clock_skew_ns=10**9)
        grant(h, 1)
        h.done("confirm", {"value": 0, "holder": 1})
        h.fault("kill")
        h.ms += wait_ms
        h.done("allocate", {"holder": 2}, {"value": None})
        untested = claim(h)["untested_for"]
        yield "a confirm must outlast a crash, and a promised skew must occur", [
            "confirmed slots a TTL after a crash" in untested, "skewed clocks" in untested], [
            wait_ms < 4000, True]
    for holder, verdict in ("host-2", "valid"), ("host-1", "invalid"), ("me", "unknown"):
        h = pool()
        grant(h, 1)
        h.done("free", {"value": 0, "holder": 1})
        grant(h, 2)
        h.done("read", {}, {"value": [0], "holders": [holder]})
        yield f"a listing with the holder {holder}", outcome(h)[0], verdict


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
    for owed_s, expected in (0, ["availability: partial-outage"]), (5, []):
        h = healed()
        h.ms += 20000
        h.record("note", "host", {"span_ms": 20000, "lost_ms": 15000})
        h.record("note", "outage", waited | {"function": "add", "owed_ns": owed_s * 10**9})
        yield f"an outage on a busy host that still owes {owed_s} s", signatures(h), expected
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
        h.record("note", "ready", {"missing": "n1"} | ({"nodes": "n1"} if exits else {}))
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
            ("http_409", "a renewal that got it from a backup", "met"),
            ("http_429", "nothing", "met"), ("no_leader", "nothing", "met")):
        h = History("lease", **RETRIES if "backup" in between else {})
        for owner in 1, 2:
            lease = {"lock": owner, "owner": owner}
            h.done("acquire", lease | {"ttl_ms": 4000})
            if owner == 1 or "renewals" in between:
                h.done("renew", lease)
        for number, outcome in enumerate(("fail", "ok") if "backup" in between else (), 1):
            same = {"process": 99, "node": "n1", "op": f"{1 << 64:032x}", "attempt": number}
            h.record("invoke", "renew", {"lock": 1, "owner": 1, "mutation": True}, **same)
            h.record(outcome, "renew", {}, **same, **{"error": error} if outcome == "fail" else {})
        if between in ("a kill", "a downstream fault"):
            h.fault("kill" if between == "a kill" else "downstream-error")
        h.ms += 4000 * (between == "its TTL")
        h.record("fail", fields={}, error=error, **h.invoke("renew", lease))
        yield (f"a renewal gets {error} after {between}",
               [one["obligations"].get(expected) for one in h.analyze()["properties"]
                if one["property"] == "lost_lease"], [1 + (expected == "met")])
        yield ("only an excuse postpones the verdict",
               any("excused_until_ns" in one for one in h.analyze()["checkers"]),
               expected == "excused")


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
    points = [*tokens(), *exits(), *takeovers(), *liveness(), *hints(), *accusations(),
              *redeliveries(), *leases(), *real_numbers(), *hidden_duplicates(), *stock(),
              *fitting_retries(), *lost_leases(), *failovers(), *overwritten_losses(),
              *lost_retries(), *recoveries(), *holds(), *codes(), *leased_slots()]
    for number, (name, result, expected) in enumerate(points, 1):
        print(f"{'ok' if result == expected else 'not ok'} {number} - {name}")
        if result != expected:
            print(f"# expected {expected}, got {result}")
    print(f"1..{len(points)}")


if __name__ == "__main__":
    main()
