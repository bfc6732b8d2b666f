#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The first screen for saved runs whose cause is known, as a TAP test.

usage: saved.py               checks them
       saved.py NAME BUNDLE   saves the bundle as bundles/NAME.tar.xz

A saved run is a trimmed history and its faults. 'ordeal recover' checks it and
writes the reports, so the test covers the checkers too. There is one for each
planted bug of the replica and each Debian row of docs/FOUND.md.
"""
import html
import io
import json
import os
import re
import subprocess
import sys
import tarfile
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
import host  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
ORDEAL = os.path.join(os.path.abspath(os.environ["ORDEAL_BUILDDIR"]), "ordeal")
Json = dict[str, Any]


def read(*path: str) -> str:
    with open(os.path.join(*path)) as file:
        return file.read()


def trim(events: list[Json], found: Json) -> list[Json]:
    """Keeps the example's key, and unless a fault lost writes, the time up to it."""
    # A crash has no key, but counts only in a history with operations.
    first = next(event for event in events if event["type"] == "invoke").get("fields", {})
    key = events[found["event"]].get("fields", {}).get("key", first.get("key"))
    last_ns = max(step["time_ns"] for step in [found, *found.get("steps", [])])
    end_ns = events[-1]["time"] if "steps" in found and found["fault"] else last_ns + 1e9
    ids: dict[str, str] = {}
    keys: dict[int, Any] = {}
    kept = []
    for event in events:
        if event["type"] == "invoke":
            keys[event["process"]] = event.get("fields", {}).get("key", key)
        if event["time"] > end_ns or event["f"] == "host" or keys.get(event["process"], key) != key:
            continue
        event.update(index=len(kept), time=round(event["time"], -5))
        if key is not None and "op" in event:  # only the replica derives anything from an id
            event["op"] = ids.setdefault(event["op"], f"{len(ids) + 1:032x}")
        kept.append(event)
    return kept


def save(name: str, bundle: str) -> None:
    lines = subprocess.check_output([ORDEAL, "history", "convert", bundle], text=True).splitlines()
    meta, *events = map(json.loads, lines)
    found = json.loads(read(bundle, "manifest.json"))["diagnosis"]
    journal = read(bundle, "faults.jsonl") if os.path.exists(f"{bundle}/faults.jsonl") else ""
    faults = [json.loads(line) for line in journal.splitlines()]
    files = {"history.jsonl": [meta, *trim([e for e in events if "type" in e], found)],
             "faults.jsonl": [{k: v for k, v in f.items() if k != "evidence"} for f in faults]}
    with tarfile.open(f"{HERE}/bundles/{name}.tar.xz", "w:xz") as tar:
        for file, items in files.items():
            data = "".join(json.dumps(item) + "\n" for item in items).encode()
            entry = tarfile.TarInfo(file)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))


def unpack(name: str, bundle: str) -> None:
    """Makes the bundle of a driver that died."""
    with tarfile.open(f"{HERE}/bundles/{name}.tar.xz") as tar:
        tar.extractall(bundle)
    subprocess.run([ORDEAL, "history", "convert", f"{bundle}/history.jsonl", "--to",
                    f"{bundle}/history.ordeal"], check=True, stdout=subprocess.DEVNULL)
    with open(f"{bundle}/status.json", "w") as out:
        json.dump({"state": "running", "phase": "report", "scenario": name}, out)


def problems(bundle: str, anomaly: str, node: str, fault: str) -> list[str]:
    manifest = json.loads(read(bundle, "manifest.json"))
    found = manifest.get("diagnosis")
    if found is None:
        return ["no violation"]
    headline, page = found["headline"], html.unescape(read(bundle, "report.html"))
    card = dict(re.findall(r'<dd id="(\w+)">(.*?)</dd>', page, re.DOTALL))
    checked = json.loads(subprocess.run([ORDEAL, "check", bundle, "--format", "json"],
                                        check=False, capture_output=True).stdout)
    shown = {
        "ordeal check": [f["signature"] for f in checked["findings"]]
        == [f["signature"] for f in manifest["findings"]],
        "anomaly": found["anomaly"] == anomaly and re.search(
            anomaly.replace("lost write", "writes? lost"), headline),
        "node": card.get("node", "").startswith(f"<b>{node}</b>"),
        "fault": fault in re.sub("<.*?>", "", card["fault"]),
        "report.html": headline in page.split("</h1>")[0],
        "summary.md": headline in read(bundle, "summary.md").replace("\\", "")[:1000],
        "reason": "steps" not in found or any(
            found["witness"] in reason["text"] for reason in manifest["reasons"]),
        "junit.xml": headline in html.unescape(read(bundle, "junit.xml"))}
    return [f"{what} is wrong: {headline}" for what, right in shown.items() if not right]


def unsaved(names: set[str]) -> list[str]:
    bugs = subprocess.check_output([ORDEAL + "-replica", "--list-bugs"], text=True)
    rows = re.findall(r"^\|(?![^|]*not in Debian)[^|]*\| `([\w-]+)`:",
                      read(HERE, "../../docs/FOUND.md"), re.MULTILINE)
    wanted = {*rows, *(line.split()[0] for line in bugs.splitlines())}
    return sorted(wanted - names) if rows else ["FOUND.md has no rows"]


def main() -> int:
    rows = [[cell.strip() for cell in line.split("|")]
            for line in read(HERE, "expected.txt").splitlines() if line[:1] not in ("", "#")]
    with host.work_directory() as work:
        for name, *_ in rows:
            unpack(name, f"{work}/runs/{name}/saved")
        subprocess.run([ORDEAL, "recover"], check=True, capture_output=True,
                       env={"TMPDIR": work, "ORDEAL_OUTPUT": f"{work}/runs"})
        points = [(f"{name}: {', '.join(cells)}", problems(f"{work}/runs/{name}/saved", *cells))
                  for name, *cells in rows]
    points.append(("each bug and row has a saved run", unsaved({row[0] for row in rows})))
    for number, (text, wrong) in enumerate(points, 1):
        print("not " * bool(wrong) + f"ok {number} - {text}", *wrong, sep="\n#   ")
    print(f"1..{len(points)}")
    return int(any(wrong for _, wrong in points))


if __name__ == "__main__":
    if len(sys.argv) == 3:
        save(*sys.argv[1:])
    else:
        sys.exit(main())
