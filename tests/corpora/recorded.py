#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares what 'ordeal check' says of all stored histories with recorded.tsv.

The histories are those of the tree and of the corpora. A line has the exit status, the checkers'
verdicts, the signatures and the properties, and no data of the history. A commit that changes
a line says why.
"""
import argparse
import concurrent.futures
import difflib
import json
import os
import re
import runpy
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE / "../lib"))
import host  # noqa: E402

TESTS, RECORD = HERE.parent, HERE / "recorded.tsv"
ORDEAL = Path(os.environ.get("ORDEAL_BUILDDIR", TESTS / "../build"), "ordeal")
CORPORA = Path(os.environ.get("ORDEAL_SHARED", TESTS / "../../shared"), "corpora")
Cases = Iterator[tuple[str, list[str]]]  # a name, and the arguments of 'ordeal check'


def tree_cases(work: Path) -> Cases:
    for pattern in "released/*/bundle-*/history.ordeal", "released/*/*.jsonl":
        for path in sorted(TESTS.glob(pattern)):
            yield str(path.relative_to(TESTS)), [str(path)]
    for pattern in "released/*/histories.tar.xz", "diagnosis/bundles/*.tar.xz":
        for archive in sorted(TESTS.glob(pattern)):
            to = work / str(archive.relative_to(TESTS)).removesuffix(".tar.xz")
            to.mkdir(parents=True)
            subprocess.run(["tar", "xf", archive, "--no-same-owner", "-C", to], check=True)
            for path in sorted(to.rglob("history.*")):
                yield str(path.relative_to(work)), [str(path)]


def corpus_cases() -> Cases:
    options = runpy.run_path(str(HERE / "check-corpora"))["options"]
    for line in (CORPORA / "VERDICTS.tsv").read_text().splitlines()[1:]:
        row = line.split("\t")
        if row[4] in ("valid", "invalid") and (CORPORA / row[0]).exists():
            words = options(row)
            yield " ".join(["corpora/" + row[0], *words[1::2]]), [str(CORPORA / row[0]), *words]


def check(program: Path, words: list[str]) -> dict[str, Any]:
    done = subprocess.run([program, "check", "--format", "json", "--jobs", "1", *words],
                          capture_output=True, text=True, check=False)
    result = json.loads(done.stdout or "{}") | {"exit status": done.returncode}
    result["explanation"] = re.sub(r"\s[0-9.]+\ss\n", "", result.get("explanation", "")).split("\n")
    return {key: value for key, value in result.items() if key not in ("timings", "memory_bytes")}


def summarize(result: dict[str, Any]) -> str:
    checkers = [f"{one['checker']}={one['verdict']}" for one in result.get("checkers", [])
                if one["verdict"] not in ("valid", "not_applicable")]
    signatures = [one["signature"] for one in result.get("findings", [])]
    properties = [f"{one['property']}={one['state']}" for one in result.get("properties", [])]
    return "\t".join([str(result["exit status"]),
                      *("; ".join(sorted(part)) or "-"
                        for part in (checkers, signatures, properties))])


def print_differences(name: str, old: dict[str, Any], new: dict[str, Any]) -> None:
    before, after = (json.dumps(one, indent=1, sort_keys=True).splitlines() for one in (old, new))
    for line in difflib.unified_diff(before, after, name, name, n=2, lineterm=""):
        print(line)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("only", nargs="?", default="", help="a part of the histories' names")
    parser.add_argument("--record", action="store_true", help="update recorded.tsv")
    parser.add_argument("--against", type=Path, metavar="ORDEAL",
                        help="print how the whole JSON differs from that of another build")
    args = parser.parse_args()
    licence, *lines = RECORD.read_text().splitlines()
    recorded = dict(line.split("\t", 1) for line in lines)
    skip = host.skip("corpora")
    with host.work_directory() as work, concurrent.futures.ThreadPoolExecutor(2) as pool:
        cases = {name: words
                 for name, words in [*tree_cases(Path(work)), *([] if skip else corpus_cases())]
                 if args.only in name}
        results = dict(zip(cases, pool.map(lambda words: check(ORDEAL, words), cases.values())))
        if args.against:
            for name, words in cases.items():
                print_differences(name, check(args.against, words), results[name])
            return 0
    now = {name: summarize(result) for name, result in results.items()}
    if args.record:
        rows = map("\t".join, sorted((recorded | now).items()))
        RECORD.write_text("\n".join([licence, *rows, ""]))
        return 0
    failed = False
    for number, group in enumerate(["released", "diagnosis", "corpora"], 1):
        directive = skip if group == "corpora" else ""
        changed = [name for name in recorded if name.startswith(group) and args.only in name
                   and not directive and recorded[name] != now.get(name)]
        print(f"{'not ok' if changed else 'ok'} {number} - {group}: as recorded{directive}")
        for name in changed:
            print(f"# {name}\n#   was {recorded[name]}\n#   is  {now.get(name)}")
        failed |= bool(changed)
    print("1..3")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
