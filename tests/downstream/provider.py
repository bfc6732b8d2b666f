#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""provider.py [CASE...]: workers that use a provider in different ways get the right results,
under lost responses and errors. A TAP test."""
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE / "../lib"))
import host  # noqa: E402

ORDEAL = Path(os.environ["ORDEAL_BUILDDIR"]).resolve() / "ordeal"
LOOKUPS = {"lookups": ["/payouts/{job}"]}


class Case(NamedTuple):
    worker: str
    status: str
    says: str = ""
    downstream: dict[str, Any] = {}


CASES = {
    "changed-body": Case("changed_body", "violation", "but changes /amount"),
    "changed-card": Case("changed_card", "violation", "but changes /cardToken"),
    "not-compared": Case("changed_body", "passed", "", {"compare": []}),
    "respelled-body": Case("respelled_body", "passed", "changes /attempt"),
    "all-compared": Case("respelled_body", "violation", "changes /attempt", {"compare": ["body"]}),
    "one-key-two-paths": Case("one_key_two_paths", "passed", "key for two steps", {"steps": 2}),
    "look-first": Case("look_first", "infra", "declare 'lookups'"),
    "declared-lookup": Case("look_first", "passed", "", LOOKUPS),
    "ignored-lookup": Case("look_in_vain", "violation", "took effect twice", LOOKUPS),
    "no-lookup": Case("look_in_vain", "violation", "took effect twice", {"lookups": []}),
    "attachment": Case("attachment", "passed"),
    "huge-attachment": Case("huge_attachment", "infra", "at most 32 MiB"),
    "from-default": Case("prefixed", "passed", "", {"from": ["submit.job"]}),
    "rejected-response": Case("checks_response", "infra", "verify: without any fault, every job"),
}


def run(name: str, case: Case) -> str:
    """Returns the output."""
    Path(name).mkdir()
    Path(name, "system.yaml").write_text(json.dumps({
        "name": name, "nodes": 1, "ports": [8080], "recovery_s": 4,
        "files": {"/data/opt/workers.py": str(HERE / "workers/workers.py")},
        "start": f"exec /usr/bin/python3 /data/opt/workers.py {case.worker}",
        "env": {"PROVIDER": "{downstream.url}"},
        "downstream": {"promise": "exactly_once", "lease": "1s"} | case.downstream,
        "protocol": {"name": "http", "requests": {
            "jobs": {"submit": {"method": "PUT", "path": "/jobs/{job}"}}}}}), "utf-8")
    Path("calls.yaml").write_text(json.dumps({
        "id": name, "provider": "local", "system": f"./{name}", "window": "5s",
        "workload": {"name": "jobs", "clients": 2, "rate": 20},
        "nemesis": {"start_after": "0s", "faults": [
            {"fault": "downstream-drop-response", "at": "500ms", "duration": "1s", "rate": 1},
            {"fault": "downstream-error", "at": "2s", "duration": "1s", "rate": 1}]}}), "utf-8")
    return subprocess.run(
        [ORDEAL, "run", "calls.yaml", "--seed", os.environ.get("ORDEAL_SEED", "1")], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
        env={**os.environ, "ORDEAL_OUTPUT": "runs"}).stdout


host.need("local-nodes", "fuse")
names, failed = sys.argv[1:] or list(CASES), False
with host.work_directory() as work:
    os.chdir(work)
    for number, name in enumerate(names, 1):
        case = CASES[name]
        output = run(name, case)
        good = case.says in output and any(
            line.split()[:2] == [case.status, name] for line in output.splitlines())
        failed |= not good
        print("not " * (not good) + f"ok {number} - {name}: {case.status}", flush=True)
        if not good:
            print(*("# " + line for line in output.splitlines()), sep="\n")
print(f"1..{len(names)}")
sys.exit(failed)
