# SPDX-License-Identifier: Apache-2.0
"""The bundle of a deterministic run: the guest's, and replay.json (docs/dev/FORMATS.md)."""
import json
import os
import re
import tarfile
from typing import Any, NamedTuple, Optional

import jobs
import shared
from common import Failure, Json, Refusal, sha256, sha256_of_file
from machine import APIC_DIVIDERS, Machine

MANIFEST, RECORD, HISTORY = "manifest.json", "replay.json", "history.ordeal"
SCHEMA = 1

Files = dict[str, tuple[bytes, int]]  # contents and mode


def is_plain(name: str) -> bool:
    """Returns whether a name from the guest stays below the directory that it is put in."""
    return all(part not in ("", ".", "..") for part in name.split("/"))


def of_guest(machine: Machine) -> Files:
    """Returns the bundle that the finished job has left in the exchange."""
    files: Files = {}
    machine.exchange.seek(0)
    try:
        with tarfile.open(fileobj=machine.exchange, mode="r:") as tar:
            for member in tar:
                name = member.name.split("/", 3)[-1]  # ./SCENARIO/RUN/NAME
                stream = tar.extractfile(member) if member.isfile() or member.islnk() else None
                if stream is not None and member.name.count("/") >= 3 and is_plain(name):
                    files[name] = stream.read(), 0o755 if member.mode & 0o100 else 0o644
    except tarfile.TarError:
        raise Failure("the run's bundle exceeds 1 GiB, which is all that a guest can hand over")
    if MANIFEST not in files:
        raise Failure(f"the run in the guest left no bundle: {jobs.last_words(machine)}")
    return files


def clock_of(machine: Machine, files: Files) -> Json:
    started_ns = json.loads(files["status.json"][0])["started_at_ns"]
    tick = machine.box[shared.TICK]
    return {"start_ns": started_ns - machine.box[shared.WALL_NS], "ticks": tick,
            "digests": "".join(f"{digest:08x}" for digest in machine.box.digests(tick))}


class Verdict(NamedTuple):
    status: str
    headline: Optional[str]


def verdict_of(files: Files) -> Verdict:
    manifest = json.loads(files[MANIFEST][0])
    return Verdict(manifest["status"], manifest.get("diagnosis", {}).get("headline"))


def add_record(files: Files, text: bytes) -> None:
    manifest = json.loads(files[MANIFEST][0])
    manifest["files"].append({"path": RECORD, "size": len(text), "sha256": sha256(text)})
    manifest["files"].sort(key=lambda entry: entry["path"].encode())
    files[RECORD] = text, 0o644
    files[MANIFEST] = json.dumps(manifest, indent=2, ensure_ascii=False).encode(), 0o644


def write(files: Files, directory: str) -> None:
    """The manifest comes last, and whole."""
    for name in sorted(files, key=lambda name: name == MANIFEST):
        path = os.path.join(directory, name + (".new" if name == MANIFEST else ""))
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, files[name][1]), "wb") as out:
            out.write(files[name][0])
            out.flush()
            os.fdatasync(out.fileno())
    os.rename(os.path.join(directory, MANIFEST + ".new"), os.path.join(directory, MANIFEST))


def read(bundle: str, name: str) -> bytes:
    with open(os.path.join(bundle, name), "rb") as stream:
        return stream.read()


def read_json(directory: str, name: str) -> Json:
    try:
        value = json.loads(read(directory, name))
    except FileNotFoundError:
        raise Refusal(f"'{directory}' is not a finished bundle: it has no {name}")
    except NotADirectoryError:
        raise Refusal(f"'{directory}' is not a directory; unpack an archive first")
    except (OSError, ValueError) as error:
        raise Refusal(f"{directory}/{name}: {error}")
    if not isinstance(value, dict):
        raise Refusal(f"{directory}/{name} is damaged")
    return value


def listed(bundle: str) -> dict[str, str]:
    """Returns the hash of each file, by the manifest."""
    try:
        return {entry["path"]: entry["sha256"] for entry in read_json(bundle, MANIFEST)["files"]}
    except (KeyError, TypeError):
        raise Refusal(f"{bundle}/{MANIFEST} is damaged: it lists no files")


class Violation(NamedTuple):
    event: Optional[int]  # of the diagnosis
    times_ns: list[int]  # of the findings that have one


def read_violation(bundle: str) -> Violation:
    manifest = read_json(bundle, MANIFEST)
    event = manifest.get("diagnosis", {}).get("event")
    times = [finding["time_ns"] for finding in manifest["findings"] if finding.get("time_ns")]
    return Violation(event if isinstance(event, int) else None, times)


def damaged(bundle: str) -> list[str]:
    return [name for name, digest in listed(bundle).items()
            if not os.path.isfile(path := os.path.join(bundle, name))
            or sha256_of_file(path) != digest]


HASH = re.compile("[0-9a-f]{32,64}")
SHAPE: Json = {
    "seed": re.compile(r"\d+"),
    "identity": {"qemu": {"version": str}, "kernel": {"version": str}, "image": dict,
                 "ordeal": {"sha256": HASH}, "files": {"sha256": HASH},
                 "machine": {"memory_mib": int, "speed": int, "date": re.compile("[-0-9T:]+")}},
    "recipe": {"image": HASH, "ordeal": HASH, "ordeal_version": str, "packages": list,
               "versions": dict, "files": dict},
    "job": {"arguments": list, "directory": str, "environment": dict, "secrets": list,
            "private_files": list, "plan": (str, type(None)), "scenario_sha256": HASH,
            "interrupt_tick": (int, type(None))},
    "clock": {"start_ns": int, "ticks": int, "digests": re.compile("([0-9a-f]{8})+")},
}


def _check(value: Any, shape: Any, where: str) -> None:
    """A record may come from a stranger, and parts of it reach paths and QEMU's command line."""
    if isinstance(shape, dict):
        for key, inner in shape.items():
            _check(value.get(key, ...) if isinstance(value, dict) else ..., inner, f"{where}.{key}")
    elif not (isinstance(value, str) and shape.fullmatch(value) if isinstance(shape, re.Pattern)
              else isinstance(value, shape)):
        raise Refusal(f"{RECORD} is damaged at '{where[1:]}'")


def read_record(bundle: str) -> Json:
    listed(bundle)
    provider = read_json(bundle, MANIFEST).get("provider")
    if provider != "deterministic":
        raise Refusal(f"'{bundle}' is of a run on the provider {provider}, whose timing cannot be "
                      "replayed; its repro.sh repeats the faults, and 'ordeal pin' finds its "
                      "violation again in a deterministic run")
    record = read_json(bundle, RECORD)
    if record.get("schema") != SCHEMA:
        raise Refusal(f"{RECORD} has the schema {record.get('schema')}; this Ordeal reads {SCHEMA}")
    _check(record, SHAPE, "")
    if record["identity"]["machine"]["speed"] not in APIC_DIVIDERS:
        raise Refusal(f"{RECORD} is damaged at 'identity.machine.speed'")
    return record
