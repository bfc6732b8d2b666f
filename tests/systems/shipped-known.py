#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The shipped known findings name their faults, and have no catch-all."""
import os
import pathlib
from collections.abc import Iterator
from typing import Any

import yaml

SUSPECTS = ("logged error: ", "client error: ")
# The scenario lock-control shows it without a fault.
NEEDS_NO_FAULT = {("etcd", "linearizable: lock, mutual exclusion violation")}


def problems(system: str, entry: dict[str, Any]) -> Iterator[str]:
    names = entry["signature"]
    for name in [names] if isinstance(names, str) else names:
        if "faults" not in entry:
            yield f"{name}: no 'faults'"
        if name.startswith(SUSPECTS):
            if not name.partition(": ")[2].strip("* "):
                yield f"{name}: matches any error"
            continue
        if not entry.get("faults") and (system, name) not in NEEDS_NO_FAULT:
            yield f"{name}: accepted without a fault"
        # Only the workload may be open.
        if "*" in name.removeprefix("linearizable: *, ") or "non-linearizable" in name:
            yield f"{name}: matches other anomalies"


files = sorted(pathlib.Path(os.environ["ORDEAL_SRCDIR"]).glob("systems/*/known.yaml"))
assert files
print(f"1..{len(files)}")
for number, path in enumerate(files, 1):
    found = [f"# {problem}" for entry in yaml.safe_load(path.read_text())
             for problem in problems(path.parent.name, entry)]
    print(f"{'not ok' if found else 'ok'} {number} - {path.parent.name}", *found, sep="\n")
