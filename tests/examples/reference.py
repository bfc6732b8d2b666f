#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Ordeal loads each example of the chapters: all YAML, and the histories in JSON.

Most are a part of a file. Their keys show of which, and the rest of that file is written around
their unchanged text. No node starts. A TAP test.
"""
import json
import os
import re
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.environ["ORDEAL_SRCDIR"] + "/tests/lib")
import host  # noqa: E402

host.need("package:python3-yaml")
import yaml  # noqa: E402

ORDEAL = os.path.abspath(os.environ["ORDEAL_BUILDDIR"] + "/ordeal")
PAGES = Path(os.environ["ORDEAL_SRCDIR"], "docs").resolve()
Json = dict[str, Any]
DAEMON: Json = {"start": "exec mydb", "ports": [7000]}
CLIENT: Json = {"client": "true", "capabilities": ["register"], "status": True}
REQUESTS: Json = {
    "register": {"read": {"path": "/{key}", "value": "/v", "version": "/n", "absent": [404]},
                 "write": {"path": "/{key}", "body": "{value}"}},
    "set": {"read": {"path": "/{key}", "value": "/v"},
            "add": {"path": "/{key}", "body": "{value}"}},
    "reservations": {}}
OPENAPI: Json = {"openapi": "3.1.0", "paths": {
    path: {"get": {}, "post": {}}
    for path in ("/orders", "/tokens", "/billing/plans", "/report", "/ticket")}}


def rest(given: Json, whole: Json, indent: str = "") -> str:
    """Returns the lines of YAML for the keys that are not given."""
    return "".join(f"{indent}{key}: {json.dumps(value)}\n"
                   for key, value in whole.items() if key not in given)


def below(keys: str, text: str) -> str:
    for key in reversed(keys.split()):
        text = f"{key}:\n" + textwrap.indent(text, "  ")
    return text


def parse(text: str) -> Any:
    return yaml.load(text, yaml.BaseLoader)


def make_files(keys: Any) -> None:
    """Makes the files that a system names."""
    if not isinstance(keys, dict):
        return
    for key, value in keys.items():
        if key in ("binary", "migrations") or key == "image" and value.startswith("./"):
            Path(value).parent.mkdir(parents=True, exist_ok=True)
            Path(value).write_text("SELECT 1;\n")
        elif key == "schema":
            Path(value).write_text((PAGES / "../systems/example/grpc/kv.proto").read_text())
        elif key == "openapi" and isinstance(value, str):
            Path(value).write_text(json.dumps(OPENAPI))
        elif key == "secret" and "file" in keys:
            Path(keys["file"]).write_text(f"{value}=long-enough\n")
        else:
            make_files(value)


def write_system(text: str) -> list[str]:
    if parse(text).keys() == {"api"}:
        text = "protocol:\n  name: http\n  openapi: openapi.json\n" + text
    keys = parse(text)
    protocol = keys.get("protocol")
    make_files(keys)
    if "name" in keys and not keys.keys() & {"start", "image", "roles"}:
        Path("override.yaml").write_text(text)
        return ["plan", "./override.yaml", "ci"]
    if isinstance(protocol, dict) and protocol["name"] == "http":
        more = rest(protocol, {"requests": {"register": REQUESTS["register"]}}, "  ")
        text = text.replace("protocol:\n", "protocol:\n" + more)
    whole = {"name": "mydb"} | ({} if protocol else CLIENT) | ({} if "roles" in keys else DAEMON)
    if "image" in keys or "in-image" in text:
        whole = {key: value for key, value in whole.items() if key != "start"} | {"image": "mydb:1"}
    Path("system.yaml").write_text(text + rest(keys, whole))
    return ["plan", "./", "ci"]


def write_requests(text: str) -> list[str]:
    keys = parse(text)
    workload = ("reservations" if "reserve" in keys else
                "set" if "next" in keys.get("read", {}) else "register")
    name = "grpc" if "/" in keys.get("read", {}).get("method", "") else "http"
    return write_system(below("protocol", f"name: {name}\n" + below(
        f"requests {workload}", text + rest(keys, REQUESTS[workload]))))


def write_scenario(text: str) -> list[str]:
    keys = parse(text)
    system = CLIENT | DAEMON | {"name": "kv", "downstream": {}}
    if "roles" in text:
        system["roles"] = {"db": {"count": 3, "group": "a"}, "api": {"count": 3, "group": "b"}}
    Path("kv").mkdir()
    Path("kv/system.yaml").write_text(json.dumps(system))
    Path("scenario.yaml").write_text(text + rest(keys, {
        "id": "example", "system": "./kv", "provider": "local", "workload": "register"}))
    return ["plan", "./scenario.yaml"]


def write_manifests(text: str) -> list[str]:
    pod = {"containers": [{"name": name, "image": name} for name in ("mydb", "backup", "metrics")]}
    Path("k8s").mkdir()
    Path("k8s/mydb.tar").touch()
    Path("k8s/ordeal.yaml").write_text(text)
    Path("k8s/all.yaml").write_text(yaml.dump_all(
        {"apiVersion": version, "kind": kind, "metadata": {"name": name},
         "spec": {"template": {"spec": pod}}}
        for version, kind, name in (("apps/v1", "StatefulSet", "db"),
                                    ("batch/v1", "Job", "report"))))
    return ["system", "import", "k8s", "-o", "imported"]


def write_example(text: str) -> list[str]:
    """Writes the files, and returns the arguments of a command that reads them."""
    keys = parse(text)
    if isinstance(keys, list) and "signature" in keys[0]:
        Path("known.yaml").write_text(text)
        return ["run", "x", "--known", "known.yaml", "--trials", "0"]  # refused after that file
    if isinstance(keys, list):
        return write_scenario(below("nemesis faults", text))
    if "budget" in keys:
        return write_scenario(below("nemesis", text + "faults: [{fault: kill}]\n"))
    if keys.keys() & {"id", "nemesis", "steps"}:
        return write_scenario(text)
    if "x-ordeal" in keys:
        Path("compose.yaml").write_text(text + "  db: {image: postgres}\n")
        return ["system", "import", "compose.yaml", "-o", "imported"]
    if "without" in keys:
        return write_manifests(text)
    if keys.keys() & {"read", "write", "reserve"}:
        return write_requests(text)
    return write_system(text)


def load(language: str, text: str) -> str:
    """Returns why Ordeal refuses the example, or nothing."""
    if language == "yaml":
        words, statuses = write_example(text), {0}
    else:
        Path("history.jsonl").write_text(text)
        words, statuses = ["check", "history.jsonl"], {0, 1}
    secrets = dict.fromkeys(re.findall(r"secret: ?(\w+)", text), "long-enough")
    done = subprocess.run([ORDEAL, *words], env=os.environ | secrets, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    loaded = done.returncode in statuses or "--trials: from 1" in done.stdout
    return "" if loaded else f"exit status {done.returncode}: {done.stdout}"


def main() -> int:
    count = failures = 0
    with host.work_directory() as work:
        for page in sorted(PAGES.glob("*.md")):
            whole = page.read_text(encoding="utf-8")
            for block in re.finditer(r"^```(\w*)\n(.*?)^```$", whole, re.M | re.S):
                if block[1] != "yaml" and not block[2].startswith('{"process"'):
                    continue
                count += 1
                os.makedirs(f"{work}/{count}/system")
                os.chdir(f"{work}/{count}/system")
                refusal = load(block[1], block[2])
                failures += bool(refusal)
                line = whole.count("\n", 0, block.start()) + 1
                print(f"{'not ' * bool(refusal)}ok {count} - {page.name}:{line}")
                print(textwrap.indent(refusal[-800:], "#   "), end="", flush=True)
    print(f"1..{count}")
    return failures > 0 or count == 0


if __name__ == "__main__":
    sys.exit(main())
