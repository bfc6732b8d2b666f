#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""'ordeal check' on long and on imported histories, as a TAP test. ORDEAL_SEED varies them."""
from __future__ import annotations

import itertools
import json
import os
import pty
import random
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

BUILD = os.path.abspath(os.environ["ORDEAL_BUILDDIR"])
CHECK = f"{BUILD}/ordeal-check"
VERIFY = os.path.abspath(f"{os.path.dirname(__file__)}/../../analyzer/explain/ordeal-verify")
SEED = int(os.environ.get("ORDEAL_SEED", "1"))
Json = dict[str, Any]
Point = tuple[str, Any, Any]  # what is tested, the result, the expected result


def check(*options: str) -> Json:
    done = subprocess.run([CHECK, "h.jsonl", "--format=json", *options], capture_output=True,
                          text=True, check=False)
    return dict(json.loads(done.stdout)) if done.stdout else {"verdict": done.stderr}


def signatures(result: Json) -> list[str]:
    return sorted(f["signature"] for f in result.get("findings", [])) or [result["verdict"]]


def generate(*arguments: object) -> None:
    with open("h.jsonl", "w") as out:
        subprocess.run([f"{BUILD}/make-history", *map(str, arguments)], stdout=out, check=True)


def write(*groups: list[Json]) -> None:
    with open("h.jsonl", "w") as out:
        out.writelines(json.dumps(event) + "\n" for group in groups for event in group)


def call(f: str, value: Any, result: Any = ..., **completion: Any) -> list[Json]:
    request = {"process": 0, "type": "invoke", "f": f, "value": value}
    return [request, {**request, "type": "ok", "value": value if result is ... else result,
                      **completion}]


def verified() -> bool:
    return subprocess.run([sys.executable, VERIFY, "c.json", "h.jsonl"], check=False,
                          stdout=subprocess.DEVNULL).returncode == 0


def padding(rng: random.Random) -> Iterator[Point]:
    for kind, bug, signature in (
            *((kind, bug, signature) for kind in ("register", "chain") for bug, signature in (
                ("none", "valid"), ("stale", "linearizable: cas-register, stale read"),
                ("refusing", "linearizable: cas-register, refused compare-and-set"),
                ("lost", "linearizable: cas-register, lost update"))),
            ("set", "lost", "set-full: lost"), ("list-append", "lost", "list-append: lost"),
            ("counter", "stale", "linearizable: counter, counter too low"),
            ("queue", "stale", "linearizable: fifo-queue, duplicated")):
        found = set()
        for most in (100, 400, 3000, 30000):
            generate(kind, bug, rng.randrange(most // 2, most),
                     rng.randrange(most) + 5000 * (bug == "refusing"),
                     rng.choice((1, 1, 24)), rng.choice((0, 1, 10)), 10, rng.randrange(2**31))
            # These queues are not drained, so only their order can be checked.
            found.update(signatures(check("--certificate=c.json",
                                          *(["--model=fifo-queue"] * (kind == "queue")))))
            if most == 400 and not verified():
                found.add("a certificate that ordeal-verify does not accept")
        yield f"{kind}, {bug}: padding keeps the signature", found, {signature}


def late_functions() -> Iterator[Point]:
    write(*(call("write", n) for n in range(11000)), call("cas", [10999, -1]))
    yield "a late compare-and-set", check().get("model"), "cas-register"
    write(*(call("add", n) for n in range(11000)), call("read", None, list(range(1, 11000))))
    yield "a late read of a set", signatures(check()), ["set-full: lost"]


def long_chains() -> Iterator[Point]:
    for length, former in ((20, ""), (500, ", non-linearizable response")):
        write(call("write", 0), *(call("cas", [n, n + 1]) for n in range(length)),
              call("read", None, length - 1))
        yield (f"a stale read behind {length} compare-and-sets keeps its stored signature",
               check()["findings"][0]["former"], f"linearizable: cas-register{former}")


def deletes() -> Iterator[Point]:
    for bug, verdict in ("none", "valid"), ("stale", "invalid"), ("forgetting", "invalid"):
        generate("stock", bug, 7000, 100, 1, 10, 3, SEED)
        result = check("--certificate=c.json")
        yield (f"the stock mix, {bug}: the exact engine's certificate is accepted",
               (result["verdict"], result["engine"], verified()),
               (verdict, "register-chains", True))
    write(call("write", 1), call("cas", [1, 2]), call("delete", None), *[call("read", None)] * 4,
          call("cas", [1, 3]))
    yield ("a lost update behind a delete keeps its stored signature",
           check()["findings"][0]["former"],
           "linearizable: cas-register, non-linearizable response")


def lost_appends() -> Iterator[Point]:
    lost = [*(call("txn", [["append", 1, n]]) for n in (5, 6, 7)),
            call("txn", [["r", 1, None]], [["r", 1, [5, 7]]])]
    write(*lost)
    yield ("a lost append keeps its stored signature",
           [f.get("former") for f in check()["findings"]], ["list-append: G0-process"])
    write(*lost, call("txn", [["append", 2, 1]], type="fail"),
          call("txn", [["r", 2, None]], [["r", 2, [1]]]))
    yield ("a lost append and an aborted read do not hide each other",
           [(f["signature"], f.get("former")) for f in check()["findings"]],
           [("list-append: lost", "list-append: G0-realtime"), ("list-append: G1a", None)])
    write(*lost[:2], call("txn", [["r", 1, None]], [["r", 1, [5]]]))
    yield "an append that may be lost", "line 3 is missing" in check().get("remark", ""), True


def mismatches() -> Iterator[Point]:
    transfer = {"from": 0, "to": 1, "amount": 2}
    cases: tuple[tuple[Any, ...], ...] = (
            ("rw-register", "txn", [["r", 1, None], ["w", 1, 6]], [["r", 1, None]]),
            ("multi-register", "txn", [["write", 1, 6]], [["write", 1, 7]]),
            ("list-append", "txn", [["append", 1, 6]], [["append", 2, 6]]),
            ("list-append", "txn", [["r", 1, None]], [["append", 1, [5]]]),
            ("long-fork", "read", [["r", 1, None]], [["r", 2, None]]),
            ("kafka", "txn", [["send", 1, 6]], [["send", 1, [0, 7]]]),
            ("cas-register", "cas", [None, 1], [None, 2]),
            ("register", "read", [1, None], [2, None]),
            ("bank", "transfer", transfer, {**transfer, "amount": 3},
             call("read", None, {"0": 1, "1": 2})),
            ("fifo-queue", "enqueue", 1, 9, call("enqueue", 2), call("enqueue", 3)))
    for model, f, request, response, *rest in cases:
        write(call(f, request, response), *rest)
        result = check("--model", model)
        named = "line 2 does not match its request in line 1" in result.get("explanation", "")
        yield f"{model}: {response} for {request}", (result["verdict"], named), ("unknown", True)
    write(call("txn", [["r", 1, None], ["r", 2, None]], [["r", 2, None], ["r", 1, None]]),
          call("txn", [["w", 1, 1]], None))
    yield "reordered reads and a bare acknowledgement", check()["verdict"], "valid"


def echoes() -> Iterator[Point]:
    exact: list[Any] = [(n, n) for n in (1, 2, 3)]
    cases: dict[str, list[list[Any]]] = {
        "unknown": [*([*exact, (4, other)] for other in ("99", "zz", [9, 9], {"value": 9})),
                    [("a", "b")], [("v0", "v0"), ("a", "other")]],
        "valid": [[("a", "a"), ("b", "b"), ("CD", "OK")], [*exact, (4, "OK")], [("a", "SAVED")],
                  [*exact, (4, [4, 17])], [*exact, (9, 4)], [("a", None), ("b", "a")],
                  [(1, None), (1, 1), (2, 1), (2, 2)], [("x7", "v1"), ("x3", "v2")]]}
    for verdict, histories in cases.items():
        for pairs in histories:
            write(*(call("write", asked, got) for asked, got in pairs))
            yield f"writes and their responses: {pairs}", check("-mregister")["verdict"], verdict
    write(call("add", 1), call("contains", 1, [2, True]))
    yield "a response about another element", check("-mset")["verdict"], "unknown"
    for key in ("x", "", "y"):
        write([{"Input": {"op": "put", "key": "x", "value": "a"}, "Call": 0, "Return": 1,
                "Output": {"key": key, "value": "a"}}])
        yield (f"Porcupine's Output has the key '{key}'",
               "line 1 does not match its request: " in check().get("explanation", ""), key == "y")


def initial_values() -> Iterator[Point]:
    ghost = call("txn", [["r", 99, None]], [["r", 99, 77]])
    write(ghost)
    yield "transactions that only read", "neither write" in check()["verdict"], True
    yield "an inferred initial value", "77 of key 99" in check("-mrw-register")["remark"], True
    write(ghost, *(call("txn", [["r", key, None], ["w", key, 1]]) for key in range(20)))
    yield ("a never-written value among empty registers",
           [check(option)["verdict"] for option in ("--jobs=1", "--initial=nil", "--initial=77")],
           ["unknown", "invalid", "valid"])


def numbers_as_text() -> Iterator[Point]:
    for ttl, skew, verdict in (("5000", "0", "valid"), ("5s", "0", "valid"), (5.5, "0", "valid"),
                               ("7s", "100ms", "invalid"), (7000, "2s", "valid"),
                               ("PT5S", "0", "unknown"), ("forever", "0", "invalid")):
        write([{**event, "process": n, "time": n * 6 * 10**9}
               for n in (0, 1) for event in call("acquire", {"ttl": ttl})])
        yield f"ttl {ttl}, skew {skew}", check("-mlease", "--initial", skew)["verdict"], verdict
    write(call("read", None, ["5", "5"]), call("transfer", {"from": 0, "to": 1, "amount": "2"}),
          call("read", None, ["3", "8"]))
    yield ("amounts as text", (check()["verdict"], "are text" in check().get("remark", "")),
           ("invalid", True))


def drains() -> Iterator[Point]:
    begin, end = call("drain", None, "exhausted")
    timeout = {**end, "type": "info", "value": "timeout"}
    one, two = call("dequeue", None, 1), call("dequeue", None, 2)
    for text, events, signature in (
            ("around its dequeues", [begin, *one, *two, end], "valid"),
            ("without a value", [begin, *one, end], "total-queue: lost"),
            ("that never ends", [begin, one[0]], "valid"),
            ("that times out", [begin, *one, timeout], "valid"),
            ("after a timeout", [begin, *one, timeout, begin, end], "total-queue: lost"),
            ("after an open dequeue", [begin, *one, two[0], timeout, begin, end], "valid")):
        write(call("enqueue", 1), call("enqueue", 2), events)
        yield f"a drain {text}", signatures(check()), [signature]
    for values, verdict in (([1, 9], "invalid"), ([1], "valid"), (["timeout"], "valid")):
        write(call("enqueue", 1), [begin, {**timeout, "value": values}], call("drain", None, [1]))
        yield (f"an indeterminate drain of {values}",
               (check("--certificate=c.json")["verdict"], verified()), (verdict, True))


def refusals() -> Iterator[Point]:
    def race(count: int, survivor: int) -> Json:
        write([{**call("write", n)[i], "process": n} for i in (0, 1) for n in range(count)],
              *(call("cas", [n, -1], type="fail") for n in range(count) if n != survivor))
        return check("--deadline=10s")

    yield "refusals leave one of 200 concurrent writes", race(200, 7)["verdict"], "valid"
    yield "no single refusal is certainly wrong", "certainly" in race(3, -1)["explanation"], False
    write([{**call("write", -n)[0], "process": n} for n in range(1, 31)],
          *(call("write", n) + call("cas", [n, 99], type="fail") for n in range(31)))
    yield ("a hard witness does not hold the verdict until the deadline",
           signatures(check("--deadline=24h")),
           ["linearizable: cas-register, refused compare-and-set"])


def is_serial(order: tuple[tuple[int, list[Any]], ...]) -> bool:
    state: dict[int, tuple[int, Any]] = {}
    for stamp, steps in order:
        for f, key, value in steps:
            last, current = state.get(key, (0, None))
            if value != current if f == "r" else stamp < last:
                return False
            if f == "w":
                state[key] = stamp, value
    return True


def version_orders(rng: random.Random) -> Iterator[Point]:
    wrong, verdicts = [], set()
    for _ in range(200):
        versions: list[list[int | None]] = [[None], [None]]
        txns = []
        for n in range(1, 6):
            steps: list[Any] = []
            for key in rng.sample((0, 1), rng.randint(1, 2)):
                if rng.random() < 0.6:
                    steps.append(["r", key, rng.choice(versions[key] + 4 * versions[key][-1:])])
                if rng.random() < 0.6 or not steps:
                    steps.append(["w", key, n])
                    versions[key].append(n)
            txns.append((n + rng.randrange(4), steps))
        write(*(call("txn", steps, ts=stamp) for stamp, steps in txns))
        verdict = "valid" if any(map(is_serial, itertools.permutations(txns))) else "invalid"
        verdicts.add(verdict)
        weaker = check(f"--model=rw-register:{rng.choice(('rc', 'ra', 'cc', 'pc', 'si'))}",
                       "--version-order=ts")["verdict"]
        if (check("--model=rw-register:ser", "--version-order=ts")["verdict"] != verdict
                or weaker not in ("valid", verdict)):
            wrong.append(txns)
    yield "version orders agree with brute force", (wrong[:1], len(verdicts)), ([], 2)
    write(call("txn", [["append", 1, 1]], rev=9), call("txn", [["append", 1, 2]], rev=8),
          call("txn", [["r", 1, None]], [["r", 1, [1, 2]]]))
    yield ("revisions that contradict a read",
           (signatures(check()), signatures(check("--version-order=rev", "-mlist-append:ser"))),
           (["valid"], ["list-append:serializable: G0"]))
    yield "a misspelt field", "the field 'ver'" in check("--version-order=ver")["verdict"], True


def write_run(model: str, calls: list[tuple[str, Json, Json]]) -> None:
    events = [{"type": kind, "process": 0, "f": f, "node": "n1", "fields": fields}
              for f, arguments, results in calls
              for kind, fields in (("invoke", {"key": 0, "mutation": f != "read", **arguments}),
                                   ("ok", results))]
    write([{"ordeal-history": 1,
            "meta": {"scenario": "s", "system": "db", "workload": "w", "model": model}}],
          [{"index": i, "time": i, **event} for i, event in enumerate(events)])


def behind_wrong_reads() -> Iterator[Point]:
    def outcome() -> tuple[list[str], bool]:
        result = check()
        return ([name.split(", ")[-1] for name in signatures(result)],
                any("unchecked" in checker for checker in result["checkers"]))

    def stale(f: str, values: list[int]) -> list[tuple[str, Json, Json]]:
        calls: list[tuple[str, Json, Json]] = [(f, {"value": 1}, {})]
        for n, value in enumerate(values, 1):
            calls += [(f, {"value": value}, {}), ("read", {}, {"value": n})]
        return calls

    write_run("counter", [*stale("add", [1] * 500), ("read", {}, {"value": 502})])
    yield "a high counter behind low ones", outcome(), (["counter too high", "counter too low"],
                                                        False)
    late: list[tuple[str, Json, Json]] = [("cas", {"expected": 1, "value": 900}, {}),
                                          ("read", {}, {"value": 901})]
    write_run("cas-register", stale("write", list(range(2, 500))) + late)
    yield "all anomalies of a register", outcome(), (
        ["lost update", "stale read", "value never written"], False)
    write_run("cas-register", [("delete", {}, {}), ("write", {"value": 1}, {}), ("read", {}, {}),
                               ("write", {"value": 2}, {}), *late])
    yield "all anomalies of a register with deletes", outcome(), (
        ["lost update", "stale read", "value never written"], False)
    write_run("cas-register", stale("write", [2, 2]) + late)
    yield "a key that was not checked to its end", outcome(), (["lost update", "stale read"], True)


def remarks() -> Iterator[Point]:
    write(call("enqueue", 1), call("dequeue", None, 1), call("drain", None, "exhausted"))
    yield "Jepsen's drain", (check("--certificate=c.json")["verdict"], verified()), ("valid", True)
    failed = [{**event, "final?": True} for event in call("read", None, type="fail")]
    write(call("broadcast", 0), call("read", None, ["0"]), call("broadcast", 1), *[failed] * 8)
    remark = check().get("remark", "")
    yield "a valid history says how little it shows", [
        text for text in ("1 of 2 acknowledged adds", "final read failed", "8 operations failed",
                          "numbers are text") if text not in remark], []


def interruption(rng: random.Random) -> Iterator[Point]:
    """Key 0 is a subset sum without a solution. Key 1 has a wrong read."""
    amounts = [2 * rng.randrange(2**40) for _ in range(200)]
    write([{**call("add", [0, n])[0], "process": i} for i, n in enumerate(amounts, 1)],
          call("read", [0, None], [0, sum(amounts) // 2 | 1]),
          call("add", [1, 1]), call("read", [1, None], [1, 0]))
    ours, theirs = pty.openpty()
    child = subprocess.Popen([CHECK, "h.jsonl", "--jobs=1", "--deadline=30s", "--format=json"],
                             stdout=subprocess.PIPE, stderr=theirs)
    os.close(theirs)
    shown = b""
    while b"1 of 2 keys decided, 1 invalid" not in shown:
        shown += os.read(ours, 4096)  # fails if the check ends first
    child.send_signal(signal.SIGINT)
    result = json.loads(child.communicate()[0])
    yield ("a terminal shows progress, and what was decided stands",
           (signatures(result), "unchecked" in result["checkers"][0]),
           (["linearizable: counter, counter too low"], True))


def main() -> int:
    rng, number, failed = random.Random(SEED), 0, False
    print(f"# ORDEAL_SEED={SEED}")
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        for number, (text, got, wanted) in enumerate(itertools.chain(
                late_functions(), lost_appends(), mismatches(), behind_wrong_reads(), remarks(),
                echoes(), initial_values(), numbers_as_text(), drains(), refusals(),
                long_chains(), deletes(),
                version_orders(rng), padding(rng), interruption(rng)), 1):
            print(f"ok {number} - {text}" if got == wanted else
                  f"not ok {number} - {text}\n#   got {got}, wanted {wanted}", flush=True)
            failed |= got != wanted
    print(f"1..{number}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
