#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The schemas in docs/schemas/ hold for what the programs write and print, and
for what earlier releases wrote.  A TAP test; needs Debian's python3-jsonschema.
"""
from __future__ import annotations

import glob
import json
import os
import re
import subprocess
import sys
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

host.need("package:python3-jsonschema")
import jsonschema  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
SOURCE = os.environ.get("ORDEAL_SRCDIR", os.path.join(HERE, "../.."))
BUILD = os.environ.get("ORDEAL_BUILDDIR", os.path.join(SOURCE, "build"))
SCHEMAS = os.path.join(SOURCE, "docs/schemas")
RELEASED = os.path.join(SOURCE, "tests/released")
count = failures = 0


def load(path: str) -> Any:
    """A JSON file."""
    with open(path, encoding="utf-8") as file:
        return json.load(file)


ALL = {name: load(os.path.join(SCHEMAS, name))
       for name in os.listdir(SCHEMAS) if name.endswith(".json")}


def problems(schema: str, value: Any) -> list[str]:
    """What does not agree, by place.  'schema' may name a part: FILE#/PLACE."""
    base = "file://" + os.path.abspath(SCHEMAS) + "/"
    name = schema.partition("#")[0]
    resolver = jsonschema.RefResolver(
        base_uri=base + name, referrer=ALL[name],
        store={base + name: value for name, value in ALL.items()})
    checker = jsonschema.Draft7Validator({"$ref": base + schema},
                                         resolver=resolver)
    return [f"{'/'.join(map(str, e.absolute_path))}: {e.message[:200]}"
            for e in checker.iter_errors(value)]


def point(name: str, found: list[str]) -> None:
    """One TAP point: no problem is a pass."""
    global count, failures
    count += 1
    failures += bool(found)
    print("not " * bool(found) + f"ok {count} - {name}")
    for line in found[:10]:
        print("#   " + line)


def printed(*words: str) -> Any:
    """What a program prints as JSON, whatever its exit status."""
    done = subprocess.run([os.path.join(BUILD, words[0]), *words[1:]],
                          stdout=subprocess.PIPE, check=False, timeout=120)
    return json.loads(done.stdout)


def ordeal(*words: str) -> subprocess.CompletedProcess[str]:
    """A command that is expected to end within two minutes."""
    return subprocess.run([os.path.join(BUILD, "ordeal"), *words], text=True,
                          capture_output=True, check=False, timeout=120)


def output(command: str, *words: str) -> None:
    """One point: what 'ordeal COMMAND WORDS --format json' prints is as said."""
    done = ordeal(*command.split(), *words, "--format", "json")
    place = f"output.json#/definitions/{command.replace(' ', '%20')}"
    try:
        values = [json.loads(done.stdout)]
    except ValueError:
        values = [json.loads(line) for line in done.stdout.splitlines()]
    found = [p for value in values for p in problems(place, value)]
    point(f"{command} --format json",
          found if values else ["it printed nothing: " + done.stderr[-300:]])


def commands_with_json() -> set[str]:
    """The commands whose help has the option."""
    names = re.findall(r"^  ([a-z-]+) ", ordeal("--help").stdout, re.M)
    return {name for name in names
            if "--format text|json" in ordeal(name, "--help").stdout}


def outputs(work: str) -> None:
    """Every command with --format json, on a cluster of local nodes."""
    os.environ.update(ORDEAL_PROVIDER="local", ORDEAL_OUTPUT=work + "/runs",
                      TMPDIR=work)
    latest = work + "/runs/latest"
    elsewhere = {"check", "gate", "shrink", "hunt", "merge"}  # above; shrink, hunt, parts.sh
    said = {name.split()[0] for name in ALL["output.json"]["definitions"]}
    point("every command that prints JSON has a schema",
          sorted(commands_with_json() - said - elsewhere))
    output("doctor", "--provider", "local")
    output("list", "scenarios")
    output("plan")
    output("plan", "reservation_contention-crash-restart")
    if skip := host.skip("local-nodes"):
        point("commands on a cluster" + skip, [])
        return
    up = ordeal("up")
    point("up", [f"exit status {up.returncode}"] if up.returncode else [])
    if up.returncode:
        return
    output("load", "--rate", "50")
    output("status")
    output("fault list")
    output("fault inject", "pause", "--target", "n1")
    output("fault facts")
    output("fault heal", "1")
    output("ask", "get_resource", "resource=1")
    output("ask", "create_resource", "resource=99")
    ordeal("finish")
    point("a run by hand with a write after a heal has its page",
          [] if os.path.exists(latest + "/report.html") else ["no report.html"])
    output("history cat", latest)
    output("watch", os.path.realpath(latest))
    if skip := host.skip("fuse"):
        point("crash-states" + skip, [])
        output("run", "reservation_contention-control", "--window", "2s")
    else:
        output("run", "reservation_contention-control", "--window", "2s", "--record-disks")
        output("crash-states", latest, "-n", "1")
    # A run that fails to deploy has no counts. It fails with or without etcd on this host.
    with open(work + "/broken.yaml", "w", encoding="utf-8") as file:
        file.write("{name: etcd, arguments: [--no-such-flag]}")
    output("run", "register-control", "--system", file.name)
    output("runs")


def main() -> int:
    """Old files, new files, output; and that a schema can say no."""
    for name in ("manifest", "analysis"):
        for path in sorted(glob.glob(f"{RELEASED}/*/bundle-*/{name}.json")):
            point(os.path.relpath(path, RELEASED),
                  problems(name + ".json", load(path)))
    for path in sorted(glob.glob(f"{RELEASED}/*/gate.json")):
        point(os.path.relpath(path, RELEASED), problems("gate.json", load(path)))
    for path in sorted(glob.glob(f"{RELEASED}/*/bundle-violation")):
        point("check --format json",
              problems("analysis.json", printed("ordeal", "check", path,
                                                "--format", "json")))
    with host.work_directory() as work:
        made = subprocess.run([os.path.join(BUILD, "make-sample"), work, "100",
                               "violation"], check=True, text=True,
                              stdout=subprocess.PIPE).stdout.strip()
        manifest = load(os.path.join(made, "manifest.json"))
        point("a new manifest", problems("manifest.json", manifest))
        manifest["status"] = "fine"
        del manifest["files"]
        point("a wrong one is refused",
              [] if len(problems("manifest.json", manifest)) == 2
              else ["it is not"])
        outputs(work)
    print(f"1..{count}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
