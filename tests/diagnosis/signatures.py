#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Findings and their signatures, as a TAP test.

Each history is checked twice, the second time with nonsense for every headline and witness
(print-findings.c). released-signatures.txt has what release 9d9eafcd said of the saved runs.
"""
import csv
import glob
import json
import os
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from typing import Any

from saved import HERE, ORDEAL, read, unpack

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

PRINT = os.path.join(os.path.dirname(ORDEAL), "print-findings")
RELEASED = os.path.join(HERE, "../released")
CORPORA = os.path.join(os.environ.get("ORDEAL_SHARED", f"{HERE}/../../../shared"), "corpora")
CORPUS_BYTES_MAX = 60000
Json = dict[str, Any]
Point = tuple[str, list[str]]


def check(mode: str, *arguments: str) -> Json:
    return dict(json.loads(subprocess.check_output([PRINT, mode, *arguments])))


def signatures(result: Json) -> list[str]:
    return [finding["signature"] for finding in result["findings"]]


def differ(got: Any, wanted: Any) -> list[str]:
    return [] if got == wanted else [f"got {got}, wanted {wanted}"]


def facts(result: Json) -> list[Json]:
    """Returns the findings and the diagnoses without the analyzer's sentences."""
    found = [result["diagnosis"], *result["diagnosis"]["others"]] if result.get("diagnosis") else []
    return [{key: value for key, value in item.items() if key not in ("text", "witness", "others")}
            for item in result["findings"] + found]


def steady(plain: Json, *arguments: str) -> list[str]:
    garbled = check("nonsense", *arguments)
    texts = [[finding["text"] for finding in result["findings"]] for result in (plain, garbled)]
    crashes = any("crashes" in checker for checker in plain["checkers"])
    unchanged = ["no text was replaced"] if texts[0] == texts[1] and not crashes else []
    return differ(facts(garbled), facts(plain)) + unchanged


def unmatched(result: Json, released: list[str]) -> list[str]:
    have = {finding.get(key) for finding in result["findings"] for key in ("signature", "former")}
    return [f"no finding has '{signature}'" for signature in released if signature not in have]


def recorded_runs(work: str) -> Iterator[Point]:
    wanted: dict[str, list[str]] = {}
    for line in read(HERE, "released-signatures.txt").splitlines():
        if not line.startswith("#"):
            name, signature = line.split(" | ")
            wanted.setdefault(name, []).append(signature)
    for name, released in wanted.items():
        unpack(name, f"{work}/{name}")
        result = check("plain", f"{work}/{name}")
        yield f"saved run {name}", unmatched(result, released) + steady(result, f"{work}/{name}")
    yield "a read is stale only if its position is behind", differ(
        [[one for one in signatures(check("plain", f"{work}/{name}")) if "stale_read" in one]
         for name in ("stale-read", "partial-bundle")],
        [["stale_read"], ["stale_read: wrong state"]])
    with tarfile.open(f"{RELEASED}/9d9eafcd/histories.tar.xz") as tar:
        tar.extractall(f"{work}/released")
    for name, said in json.loads(read(RELEASED, "9d9eafcd/findings.json")).items():
        bundle = f"{work}/released/{name}/saved"
        result = check("plain", bundle)
        yield f"released run {name}", unmatched(result, said["signatures"]) + steady(result, bundle)


def corpora() -> Iterator[Point]:
    if not os.path.exists(f"{CORPORA}/VERDICTS.tsv"):
        return
    wrong = []
    for row in csv.DictReader(read(CORPORA, "VERDICTS.tsv").splitlines(), delimiter="\t"):
        path = f"{CORPORA}/{row['file']}"
        if row["expected"] == "invalid" and os.path.getsize(path) < CORPUS_BYTES_MAX:
            done = subprocess.run([PRINT, "plain", path], capture_output=True, check=False)
            if done.returncode == 0 and (result := json.loads(done.stdout))["findings"]:
                wrong += steady(result, path)
    yield "the invalid histories of the corpora", wrong


def stored_bundles(work: str) -> Iterator[Point]:
    for bundle in sorted(glob.glob(f"{RELEASED}/*/bundle-violation")):
        manifest = read(bundle, "manifest.json")
        invalid = {c["checker"] for c in json.loads(manifest)["checkers"]
                   if c["verdict"] == "invalid"}
        found = check("stored", bundle)["findings"]
        end_ns = max(p["start_ns"] + p["duration_ns"] for p in json.loads(manifest)["phases"])
        wrong = differ(invalid - {f["checker"] for f in found}, set())
        wrong += [f"not located: {f}" for f in found if not 0 < f.get("time_ns", 0) < end_ns]
        with open(f"{work}/manifest.json", "w") as out:
            out.write(manifest)
        wrong += differ({f["checker"] for f in check("stored", work)["findings"]}, invalid)
        yield f"a bundle of {bundle.split('/')[-2]}, with and without its history", wrong


def serial(*calls: tuple[str, Any]) -> list[Json]:
    """Returns a history in which each call ends before the next begins."""
    return [{"process": i, "type": kind, "f": f, "value": value}
            for i, (f, value) in enumerate(calls) for kind in ("invoke", "ok")]


def run(meta: Json, *events: Json) -> list[Json]:
    """Returns the history of a run, with one event a second."""
    return [{"ordeal-history": 1, "meta": {"scenario": "s", "system": "db", "workload": "w",
                                           "zero_ns": 0, **meta}},
            *({"index": i, "time": i * 10**9, **event} for i, event in enumerate(events))]


def note(f: str, node: str = "", **fields: Any) -> Json:
    return {"type": "note", "f": f, "fields": fields, **({"node": node} if node else {})}


def call(f: str, arguments: Json, results: Json) -> list[Json]:
    return [{"type": kind, "process": 0, "f": f, "node": "n1", "fields": fields}
            for kind, fields in (("invoke", {"client": 0, **arguments}), ("ok", results))]


def test_run(*output: str) -> list[Json]:
    return call("test", {"run": 1, "mutation": True}, {"exit": 1, "output": "\n".join(output)})


OWN = {"model": "none", "own": "operations"}
COMMAND = {"model": "none", "own": "command"}
SEVERAL: list[tuple[str, list[Json], list[str]]] = [
    ("set-full", serial(("add", 1), ("add", 2), ("read", [1, 2, 2]), ("read", [2, 9])),
     ["set-full: duplicated", "set-full: unexpected", "set-full: lost"]),
    ("total-queue", serial(("enqueue", 1), ("enqueue", 2), ("drain", [2, 2, 9])),
     ["total-queue: duplicated", "total-queue: unexpected", "total-queue: lost"]),
    ("bank", serial(("read", {"0": 5, "1": 5}), ("read", {"0": -1, "1": 11}),
                    ("read", {"0": None, "1": 5}), ("read", {"0": 5, "1": 6})),
     ["bank: negative balance", "bank: nil balance", "bank: wrong total, too high"]),
    ("list-append:serializable",
     serial(("txn", [["append", 1, 1], ["r", 2, [1]]]), ("txn", [["append", 2, 1], ["r", 1, [1]]]),
            ("txn", [["r", 3, []], ["append", 4, 1]]), ("txn", [["r", 4, []], ["append", 3, 1]]),
            ("txn", [["r", 3, [1]], ["r", 4, [1]]])),
     ["list-append:serializable: G1c", "list-append:serializable: G2-item"]),
    ("cas-register",
     serial(("write", [0, 1]), ("write", [0, 2]), ("read", [0, 1]),
            ("write", [1, 1]), ("write", [1, 2]), ("read", [1, 1]),
            ("write", [2, 1]), ("read", [2, 5]),
            ("write", [3, 7]), ("cas", [3, [7, 8]]), ("cas", [3, [7, 9]])),
     [f"linearizable: cas-register, {name}"
      for name in ("stale read", "value never written", "lost update")]),
    ("kafka", serial(("txn", [["send", 1, [0, "a"]]]), ("txn", [["send", 1, [1, "b"]]]),
                     ("txn", [["poll", {"1": [[1, "b"], [2, "c"]]}]])),
     ["kafka: lost", "kafka: unexpected"]),
    ("", run(OWN, *call("get", {"mutation": False}, {}),
             note("ready", waited_ns=1, serves=True), note("progress", waited_ns=1, stalled=True),
             note("stuck", "n2", waited_ns=1, commit=1, highest=2)),
     ["availability: stuck-replica", "availability: no-progress"]),
    ("", run(OWN, note("services"), *call("get", {"mutation": False}, {}),
             note("exit", "n1", service="db", pid=5, signal=6),
             note("exit", "n2", service="db", pid=6, signal=11)),
     ["unexpected_exit: db, signal 6", "unexpected_exit: db, signal 11"]),
    ("", run(COMMAND, *test_run("--- FAIL: TestIPv6Banner (0.00s)",
                                "--- FAIL: TestV2Transfer (0.31s)", "FAIL"),
             *test_run("--- FAIL: TestV2Transfer (2.50s)")),
     ["test_command: TestIPv6Banner", "test_command: TestV2Transfer"]),
    ("", run(COMMAND, *test_run("FAILED t.py::test_v1 - assert 17 == 3", "not ok 4 - ipv6",
                                "not ok 5 - later # TODO", "test a::b2 ... FAILED",
                                "ERROR: test_c (m.C)", "FAILED (errors=1)", "FAIL: TestConnect")),
     [f"test_command: {name}"
      for name in ("t.py::test_v1", "ipv6", "a::b2", "test_c (m.C)", "TestConnect")]),
    ("", run(COMMAND, *test_run("FAILED t.py::test_id - KeyError: qzx", "ERROR lost the link",
                                "ERROR t.py::test_new - RuntimeError", "panic: test timed out",
                                "FAIL\tex/c [build failed]"),
             *test_run("FAILED t.py::test_id - KeyError: wvk")),
     [f"test_command: {name}" for name in ("t.py::test_id", "ERROR t.py::test_new",
                                           "panic: test timed out", "FAIL ex/c [build failed]")]),
    ("", run(OWN, note("services"), *call("get", {"mutation": False}, {}),
             *(note("exit", "n1", service="db", pid=5, status=n) for n in range(1, 60))),
     [f"unexpected_exit: db, exit status {n}" for n in range(1, 49)]
     + ["unexpected_exit: more than can be listed"]),
]


def write(path: str, lines: list[Json]) -> str:
    with open(f"{path}.jsonl", "w") as out:
        out.writelines(json.dumps(line) + "\n" for line in lines)
    if "meta" not in lines[0]:
        return f"{path}.jsonl"
    subprocess.run([ORDEAL, "history", "convert", f"{path}.jsonl", "--to", f"{path}.ordeal"],
                   check=True, stdout=subprocess.DEVNULL)
    return f"{path}.ordeal"


def several(work: str) -> Iterator[Point]:
    results = []
    for i, (model, lines, wanted) in enumerate(SEVERAL):
        arguments = [write(f"{work}/{i}", lines), *([model] if model else [])]
        results.append(result := check("plain", *arguments))
        yield "; ".join(wanted), differ(signatures(result), wanted) + steady(result, *arguments)
    found = {finding["signature"]: finding for result in results for finding in result["findings"]}
    fields: dict[str, Json] = {
        "linearizable: cas-register, lost update": {
            "former": "linearizable: cas-register", "key": "3", "anomaly": "lost update"},
        "linearizable: cas-register, value never written": {"former": None, "key": "2"},
        "unexpected_exit: db, signal 11": {"nodes": ["n2"], "events": [4], "time_ns": 4 * 10**9},
        "test_command: TestV2Transfer": {"former": "test_command: FAIL: #)", "nodes": ["n1"]}}
    for signature, wanted_fields in fields.items():
        got = {key: found.get(signature, {}).get(key) for key in wanted_fields}
        yield f"the fields of '{signature}'", differ(got, wanted_fields)


def own_checks(work: str) -> Iterator[Point]:
    path = write(f"{work}/broken", run(COMMAND, *test_run("FAIL: TestA"),
                                       note("workload_broken", text="exit status 127")))
    entry, = (c for c in check("plain", path)["checkers"] if c["checker"] == "test_command")
    yield "a failed test does not hide a missing command", differ(
        (entry["verdict"], entry.get("undecided")), ("invalid", "exit status 127"))
    said = {"verdict": "invalid", "witnesses": [{"anomaly": name} for name in "aba"]}
    done = subprocess.run([ORDEAL, "check", path, "--format", "json", "--program",
                           f"echo '{json.dumps(said)}'"], stdout=subprocess.PIPE, check=False)
    yield "each anomaly of a checker program", differ(
        signatures(json.loads(done.stdout))[:2], ["own_checker: w, a", "own_checker: w, b"])
    said["witnesses"] = [{"anomaly": "a" * length} for length in range(1, 55)]
    done = subprocess.run([ORDEAL, "check", path, "--format", "json", "--program",
                           f"echo '{json.dumps(said)}'"], stdout=subprocess.PIPE, check=False)
    yield "too many anomalies are a finding", differ(
        signatures(json.loads(done.stdout))[48], "own_checker: w, more-than-can-be-listed")


def early_reads(work: str) -> Iterator[Point]:
    """A starved host explains why a set had not converged, but not an invented element."""
    def history(name: str, *last: int) -> list[str]:
        return signatures(check("plain", write(f"{work}/{name}", run(
            {"model": "set-full", "stale_reads": True, "remembers": False},
            *call("add", {"key": 0, "value": 1, "mutation": True}, {}),
            *call("add", {"key": 1, "value": 2, "mutation": True}, {}),
            note("host", span_ms=4000, starved="busy"),
            note("converged", waited_ns=4 * 10**9, difference="n2 differs"),
            *call("read", {"key": 0, "mutation": False}, {"value": []}),
            *call("read", {"key": 1, "mutation": False}, {"value": list(last)})))))
    yield "final reads before convergence", differ(
        (history("lost", 2), history("both", 2, 9)), ([], ["set-full: unexpected"]))


def main() -> int:
    with host.work_directory() as work:
        points = [*recorded_runs(work), *corpora(), *stored_bundles(work), *several(work),
                  *own_checks(work), *early_reads(work)]
    for number, (text, wrong) in enumerate(points, 1):
        print("not " * bool(wrong) + f"ok {number} - {text}", *wrong, sep="\n#   ")
    print(f"1..{len(points)}")
    return int(any(wrong for _, wrong in points))


if __name__ == "__main__":
    sys.exit(main())
