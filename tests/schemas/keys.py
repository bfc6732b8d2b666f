#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Each row of the table of keys has its code and its place in the manual, and each mistake in a
system or a scenario is reported with its file and line. A TAP test."""
from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

SOURCE, BUILD = (Path(os.environ[name]).resolve() for name in ("ORDEAL_SRCDIR", "ORDEAL_BUILDDIR"))
SCHEMA = subprocess.check_output([BUILD / "write-schema"], text=True)
PLACES = json.loads(SCHEMA)["definitions"]
KEYS = {key for place in PLACES.values() for key in place.get("properties", ())}
CODE = "".join(path.read_text("utf-8") for top in (
    "agent", "analyzer", "artifacts", "base", "deployment", "devices", "harness", "kubevirt",
    "nemesis", "nodes", "remote", "systems", "workloads")
    for path in (SOURCE / top).rglob("*")
    if path.suffix in (".c", ".h", ".py") and path != SOURCE / "base/keys/table.c")

# Each file is valid. It is not if the text after '#' replaces the value of that line.
SYSTEM = """name: mine # Mine
client: x
capabilities: [register] # register
binary: /bin/sh # absent
ports:
  - 7000
  - 7001 # 70000
start: x # '{nod}'
promises:
  - positions # position
fatal:
  - a
  - b # (
knobs:
  start: [1] # []
env:
  A: b # '{nod}'
remembers:
  for: 1h # long
  functions: [write] # [wirte]
roles:
  ports:
    count: 2 # 0
    tolerates: [crash] # [crashes]
  my-db:
    count: 1 # many
    after: [ports] # [nobody]
    files:
      /data/opt/a: /bin/sh # absent
    services:
      side-car:
        start: x # 5
        nodes: [n3] # [m1]
    actions:
      "it's":
        run: x # '{nod}'
        timeout: 5s # 5h
    members:
      list: x
      remove: x '{member}' # '{membre}'
      add: x
  store:
    database: postgres # oracle
    migrations: schema.sql # absent
    count: 1 # 3
workloads:
  register:
    params:
      keys: 2 # -1
  my-load:
    model: none # nothing
    operations:
      put:
        weight: 1 # heavy
        args:
          weight:
            range: [1, 2] # [2, 1]
"""
HTTP = """name: mine
start: x
ports: [80]
protocol:
  name: http
  user: a # 7
  requests:
    register:
      read:
        path: /{key} # /{kye}
        value: body # somewhere
      write:
        path: /{key}/{value} # key
        fail: [409] # [9]
"""
SCENARIO = """id: mine # a/b
provider:
  name: local
  memory_mib: 100 # 1
vcpus: 1 # 0
system:
  name: nats
  recovery_s: 5 # 0
workload:
  name: register # regsiter
  clients: 2 # 0
  weights:
    read: 1 # -1
more_workloads:
  - name: set
    clients: 1 # 0
evidence:
  faults: 1 # some
nemesis:
  phases:
    - length: 10s # long
      faults:
        - fault: kill
          target: one # n9
    - faults:
        - fault: kill # upgrade
        - fault: partition # partiton
          shape: halves # round
          duration: 1s # 0s
"""
SUITE = """runs:
  - scenario: kv-control # kv-kontrol
  - scenario:
      id: mine
      workload: quota
      window: 5s # long
    window: 5s # long
"""


def ordeal(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BUILD / "ordeal", *words], text=True, capture_output=True, check=False,
                          timeout=120)


def plan(lines: list[str], *options: str) -> subprocess.CompletedProcess[str]:
    Path("mine.yaml").write_text("\n".join(lines) + "\n", "utf-8")
    return ordeal("plan", "./mine.yaml", *options)


def wrong_lines(text: str, *options: str) -> Iterator[str]:
    lines = text.splitlines()
    if (done := plan(lines, *options)).returncode != 0:
        yield "the valid file is refused: " + done.stderr
        return
    for i, line in enumerate(lines):
        if found := re.fullmatch(r"(.*?: |\s*- ).* # (.*)", line):
            done = plan([*lines[:i], found[1] + found[2], *lines[i + 1:]], *options)
            if done.returncode != 64 or f"mine.yaml:{i + 1}: " not in done.stderr:
                yield f"line {i + 1}: {done.stderr}"


def misplaced_keys() -> Iterator[str]:
    for key in sorted(PLACES["system"]["properties"].keys() - PLACES["role"]["properties"].keys()):
        done = plan([*SYSTEM.splitlines()[:3], "roles:", "  db:", f"    {key}: 1"])
        if f"mine.yaml:6: roles: db: '{key}' belongs at the top level" not in " ".join(
                done.stderr.split()):
            yield f"{key}: {done.stderr}"


def missing_pointers() -> Iterator[str]:
    top = ["name: mine", "protocol: redis"]
    role = [*top, "roles:", "  api:"]
    for above, line, pointer in (
            (top, "command: x", "'start'"), (top, "env_file: .env", "'env'"),
            (top, "dockerfile: x", "'binary'"), (top, "healthcheck: {}", "'status'"),
            (top, "depends_on: [db]", "'after: "), (top, "headers: {}", "in 'protocol'"),
            (top, "environment: {}", "'env'"), (top, "migrations: sql", "in a role"),
            (top, "database: postgres", "in a role"), (top, "zzz: 1", "KEYS.md"),
            (role, "    depends_on: [db]", "'after'"), (role, "    deploy: {}", "'count'"),
            (role, "    volumes: [a]", "'files'"),
            (role, "    database: postgresql", "postgres, redis")):
        if pointer not in (done := plan([*above, line])).stderr:
            yield f"{line}: {done.stderr}"


def unfound_overrides() -> Iterator[str]:
    Path("server").touch()
    done = plan(["name: nats", "binary: server", "previous: {binary: server}"], "--nemesis", "none")
    if done.returncode != 0:
        yield done.stderr


def lacking_help() -> Iterator[str]:
    for key, text in (("recovery_s", "a whole number from 1 to 600 (default: 45)"),
                      ("stop_signal", "at the top level, in a role or in a service"),
                      ("stop_first", PLACES["members"]["properties"]["stop_first"]["description"])):
        if text not in " ".join(ordeal("help", key).stdout.split()):
            yield f"'ordeal help {key}' lacks '{text}'"


POINTS = {
    "docs/schemas/system.json follows from the table": ["run 'make -C build schema'"] * (
        SCHEMA != (SOURCE / "docs/schemas/system.json").read_text("utf-8")),
    "code reads each key": KEYS - set(re.findall(r"""["'](\w+)(?=["'])""", CODE)),
    "each key that code reads has a row": set(re.findall(
        r'\bkeys?_\w+\([^;"]*\bAT_\w+,\s*"(\w+)"', CODE)) - KEYS,
    "help gives a key's text, places, type and default": lacking_help(),
    "a role refuses the keys of the top level": misplaced_keys(),
    "keys of compose point to Ordeal's": missing_pointers(),
    "nested paths of an override start at the working directory": unfound_overrides(),
    "lines of a system": wrong_lines(SYSTEM, "--nemesis", "none"),
    "lines of HTTP requests": wrong_lines(HTTP, "--nemesis", "none"),
    "lines of a scenario": wrong_lines(SCENARIO),
    "lines of a suite": wrong_lines(SUITE),
}
failed = False
with host.work_directory() as work:
    os.chdir(work)
    Path("schema.sql").write_text("CREATE TABLE t (id int);\n", "utf-8")
    for number, (name, problems) in enumerate(POINTS.items(), 1):
        notes = ["#   " + " ".join(one.split()) for one in problems]
        failed |= bool(notes)
        print("not " * bool(notes) + f"ok {number} - {name}", *notes, sep="\n")
print(f"1..{len(POINTS)}")
sys.exit(failed)
