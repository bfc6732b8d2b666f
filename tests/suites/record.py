# SPDX-License-Identifier: Apache-2.0
"""record.py DIR [WORD]: saves the scenarios that runs, gates and hunts plan for ten systems.

Record with two values of ORDEAL_BUILDDIR, and 'diff -r' shows what a change does to them.
WORD selects the commands that contain it.
"""
import json
import shutil
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from simulated import Json, World  # noqa: E402

PLAIN = {"name": "kv", "client": "false", "capabilities": ["register"], "start": "server"}
CLUSTER = PLAIN | {"ports": [1], "status": True}
KNOBS = {"knobs": {"page": [16, 8], "threads": [1, 2, 4]}, "changeable": ["page"],
         "start": "server {page} {threads}", "actions": {"compact": "true"}, "deletes": True}
ROLES = {"roles": {"db": {"ports": [1]}, "api": {"ports": [2], "clients": True}, "worker": {}}}
SYSTEMS: dict[str, Json] = {
    "cluster": CLUSTER,
    "leaderless": PLAIN | {"ports": [1], "capabilities": ["set", "counter"]},
    "standalone": PLAIN | KNOBS | {"ports": [1], "nodes": 1, "value_bytes_max": 1000000},
    "cache": CLUSTER | {"tolerates": ["pause", "partition"]},
    "locks": CLUSTER | {"capabilities": ["lock", "register"], "tolerates": ["crash", "pause"]},
    "standby": CLUSTER | {"failover": {"promote": "true", "rejoin": "true"}},
    "payments": CLUSTER | {"capabilities": ["counter"], "remembers": {"for": "24h"}},
    "application": PLAIN | ROLES,
    "jobs": PLAIN | ROLES | {"capabilities": ["jobs"], "downstream": {"lease": "5s"}},
    "releases": CLUSTER | KNOBS | {"previous": {"start": "old {page} {threads}"}},
}
COMMANDS = {
    "run": "plan ./kv --seed 1 --format json",
    "short-run": "plan ./kv --time 25s --seed 1 --format json",
    **{suite: f"plan ./kv {suite} --write suite.yaml"
       for suite in ("ci", "smoke", "nightly", "release-gate")},
    "hunt": "hunt ./kv --time 3m --seed 1",
    "swarm": "hunt ./kv --time 1m --seed 1 --strategy swarm",
}


def record(system: Json, command: str) -> str:
    w = World(1)
    w.write("kv/system.yaml", system)
    text = w.run(command, episode_ms=6000).out
    for suite in w.paths("suite.yaml"):
        text = suite.read_text()
    for ledger in w.paths("runs/hunts/*-*/ledger.jsonl"):
        text = "".join(json.dumps(r["definition"], sort_keys=True) + "\n"
                       for r in map(json.loads, ledger.read_text().splitlines())
                       if "definition" in r)
    shutil.rmtree(w.home)
    return text.replace(str(w.home), ".")


def main(directory: str, word: str = "") -> None:
    Path(directory).mkdir(parents=True, exist_ok=True)
    for name, system in SYSTEMS.items():
        for label, command in COMMANDS.items():
            if word in command:
                Path(directory, f"{name}.{label}").write_text(record(system, command))


if __name__ == "__main__":
    main(*sys.argv[1:])
