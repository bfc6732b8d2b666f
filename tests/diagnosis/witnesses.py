#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What 'ordeal check' shows of a violation, as a TAP test."""
import json
import os
import random
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

ORDEAL = os.path.join(os.environ["ORDEAL_BUILDDIR"], "ordeal")
Json = dict[str, Any]


def check(lines: list[Json], *options: str) -> Json:
    done = subprocess.run([ORDEAL, "check", "-", "--format", "json", *options], check=False,
                          input="".join(json.dumps(line) + "\n" for line in lines),
                          stdout=subprocess.PIPE, text=True)
    return dict(json.loads(done.stdout))


def serial(*calls: tuple[str, Any]) -> list[Json]:
    """Returns a history in which each call ends before the next begins."""
    return [{"process": i, "type": kind, "f": f, "value": value}
            for i, (f, value) in enumerate(calls) for kind in ("invoke", "ok")]


def types(model: str, *transactions: list[list[Any]]) -> list[str]:
    result = check(serial(*(("txn", txn) for txn in transactions)), "--model", model)
    return [anomaly["type"] for anomaly in result["anomalies"]]


def test_all_types_that_the_level_excludes() -> None:
    history: list[list[list[Any]]] = [
        [["append", 1, 1], ["r", 2, [1]]], [["append", 2, 1], ["r", 1, [1]]],
        [["r", 3, []], ["append", 4, 1]], [["r", 4, []], ["append", 3, 1]],
        [["append", 5, 1]], [["r", 5, []]],
        [["r", 3, [1]], ["r", 4, [1]], ["r", 5, [1]], ["r", 6, [9]]]]
    assert types("list-append:rc", *history) == ["unwritten-read", "G1c"]
    assert types("list-append:ser", *history) == ["unwritten-read", "G1c", "G2-item"]
    assert "G-single-realtime" in types("list-append", *history)


def test_lost_update_of_a_key_without_an_order() -> None:
    assert types("list-append:si", [["r", 1, []], ["append", 1, 1]], [["r", 1, [1]]],
                 [["r", 1, []], ["append", 1, 2]], [["r", 1, [2]]]) == [
                     "incompatible-order", "lost-update"]


def weak_database(rng: random.Random) -> tuple[list[list[list[Any]]], dict[int, list[int]]]:
    """Returns transactions that read stale lists, and the final lists."""
    lists: dict[int, list[int]] = {key: [] for key in range(4)}
    transactions = []
    for number in range(40):
        txn: list[list[Any]] = []
        for key in rng.sample(sorted(lists), 2):
            if rng.random() < 0.5:
                lists[key].append(number)
                txn.append(["append", key, number])
            else:
                txn.append(["r", key, lists[key][:max(0, len(lists[key]) - rng.randrange(3))]])
        transactions.append(txn)
    return transactions + [[["r", key, values] for key, values in lists.items()]], lists


def test_each_arrow_is_a_dependency() -> None:
    seen = set()
    for seed in range(20):
        history, lists = weak_database(random.Random(seed))
        for anomaly in check(serial(*(("txn", txn) for txn in history)))["anomalies"]:
            seen.add(anomaly["type"])
            for edge in anomaly["edges"]:
                a, b = (anomaly["transactions"][edge[end] - 1]["line"] // 2
                        for end in ("from", "to"))
                assert {
                    "real time": a < b,
                    "overwrite": any(a in v and b in v[v.index(a):] for v in lists.values()),
                    "observed": any(f == "r" and a in v for f, _, v in history[b]),
                    "not yet seen": any(f == "r" and b in lists[key] and b not in v
                                        for f, key, v in history[a]),
                }[edge["kind"]], (seed, anomaly)
    assert seen >= {"G-single", "G2-item", "G-single-realtime"}, seen


def test_the_earliest_key_is_shown() -> None:
    result = check(serial(("write", [1, 1]), ("write", [2, 1]), ("write", [2, 2]),
                          ("read", [2, 1]), ("write", [1, 2]), ("read", [1, 1])),
                   "--model", "register")
    assert result["parts"]["invalid"] == 2
    assert result["checkers"][0]["witness"]["text"].startswith("key 2 ")


def test_a_later_key_with_two_anomalies() -> None:
    result = check(serial(("add", [1, 1]), ("read", [1, [1, 9]]),
                          ("add", [2, 1]), ("add", [2, 2]), ("read", [2, [1, 2]]),
                          ("read", [2, [1, 1]])), "--model", "set-full")
    assert {f["signature"] for f in result["findings"]} == {
        "set-full: unexpected", "set-full: duplicated", "set-full: lost"}, result["findings"]


def test_the_stale_read_is_wrong_and_not_the_next_one() -> None:
    result = check(serial(("write", 1), ("write", 2), ("read", 1), ("read", 2)))
    assert result["core"][-1]["text"] == "read: 1", result["core"]


def run_history(*calls: tuple[str, Json, Json]) -> list[Json]:
    """Returns a run's history in which client 3 is a new process for each call."""
    events: list[Json] = []
    for i, (function, arguments, response) in enumerate(calls):
        common = {"process": 20 + i, "f": function, "node": "n1", "attempt": 1,
                  "op": f"{i + 1:032x}"}
        events += [{**common, "type": "invoke", "fields": {"key": 0, "client": 3, **arguments}},
                   {**common, "type": "ok", **response}]
    meta = {"model": "cas-register", "scenario": "s", "system": "kv", "run": True,
            "positions": "total"}
    return [{"ordeal-history": 1, "meta": meta},
            *({**event, "index": i, "time": i} for i, event in enumerate(events))]


def write(value: int, position: int) -> tuple[str, Json, Json]:
    return ("write", {"value": value, "mutation": True},
            {"fields": {"code": "ok", "request": "SET"}, "pos": [1, position]})


def witness(result: Json, checker: str) -> Json:
    return next(dict(c["witness"]) for c in result["checkers"] if c["checker"] == checker)


def test_a_client_keeps_its_number() -> None:
    result = check(run_history(write(1, 1), write(2, 2), ("read", {}, {"fields": {"value": 1}})))
    assert "by client 3 after a write of 2 by client 3" in witness(result, "linearizable")["text"]
    assert "client 2" not in result["explanation"]


def test_a_checker_shows_its_earliest_violation() -> None:
    result = check(run_history(write(1, 9), write(2, 9), write(3, 5), write(4, 5)))
    assert witness(result, "position_conflict")["events"] == [0, 1, 2, 3]


def test_each_anomaly_of_a_run_has_its_first_example() -> None:
    """Plants stale reads and junk in three keys. A cas takes them to another engine."""
    for seed in range(60):
        rng = random.Random(seed)
        calls: list[tuple[str, Json, Json]] = []
        first: dict[str, int] = {}
        values: dict[int, list[int]] = {key: [] for key in range(3)}
        wrong = rng.sample(range(12, 40), 6)
        for i in range(40):
            key = i % 3 if i < 12 else rng.randrange(3)
            if i in wrong:
                anomaly = rng.choice(["stale read", "value never written"])
                value = rng.choice(values[key][:-1]) if anomaly == "stale read" else 100 + i
                first.setdefault(anomaly, 2 * i + 1)
                calls.append(("read", {"key": key}, {"fields": {"value": value}}))
                continue
            function, arguments, response = write(i + 1, i + 1)
            if seed % 2 and values[key]:
                function, arguments["expected"] = "cas", values[key][-1]
            values[key].append(i + 1)
            calls.append((function, {**arguments, "key": key}, response))
        found = {f["anomaly"]: f["time_ns"] for f in check(run_history(*calls))["findings"]}
        assert found == first, (seed, found, first)


def test_a_stale_read_names_the_failed_delete_that_can_explain_it() -> None:
    delete: tuple[str, Json, Json] = ("delete", {"mutation": True}, {"type": "fail"})
    read: tuple[str, Json, Json] = ("read", {}, {"fields": {"value": None}})
    for calls, named in (((write(1, 1), delete, read), True), ((delete, write(1, 1), read), False),
                         ((write(1, 1), read, delete), False)):
        text = witness(check(run_history(*calls)), "linearizable")["text"]
        assert ("unless a failed delete took effect" in text) == named, text


def test_a_binary_history_has_events_and_no_lines() -> None:
    history = run_history(write(2, 1), ("write", {"value": 1, "mutation": True}, {"type": "fail"}),
                          ("read", {}, {"fields": {"value": 1}}))
    assert "had failed (line " in witness(check(history), "linearizable")["text"]
    with host.work_directory() as work:
        with open(f"{work}/h.jsonl", "w") as out:
            out.writelines(json.dumps(line) + "\n" for line in history)
        subprocess.run([ORDEAL, "history", "convert", f"{work}/h.jsonl", "--to",
                        f"{work}/h.ordeal"], check=True, capture_output=True)
        for options in [], ["--from", "ordeal"]:
            result = json.loads(subprocess.run(
                [ORDEAL, "check", f"{work}/h.ordeal", "--format", "json", *options],
                check=False, capture_output=True).stdout)
            assert "had failed (event " in result["findings"][0]["text"], result["findings"]
            assert "events 4-5" in result["explanation"], result["explanation"]


def main() -> int:
    tests = [test for name, test in globals().items() if name.startswith("test_")]
    print(f"1..{len(tests)}")
    for number, test in enumerate(tests, 1):
        test()
        print(f"ok {number} - {test.__name__}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
