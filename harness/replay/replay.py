# SPDX-License-Identifier: Apache-2.0
"""'ordeal replay': the run of a bundle again, compared file by file."""
import itertools
import json
import os
import tempfile
from typing import Optional

import bundles
import equip
import jobs
import probe
from common import EXIT_UNKNOWN, Json, Progress, output_of, plain, sha256, some
from machine import Hardware

LINE_MAX = 160


def prepare(request: Json, record: Json, progress: Progress) -> tuple[Hardware, bytes]:
    """Returns the hardware and the job of the recorded run."""
    scenario = bundles.read(request["bundle"], "scenario.yaml")
    if damaged := bundles.damaged(request["bundle"]):
        progress.warn(f"changed: the bundle's {some(damaged)}, by the hashes in its manifest")
    elif sha256(scenario) != record["job"]["scenario_sha256"]:
        progress.warn("changed: the bundle's scenario.yaml, in which a secret is masked")
    job = jobs.of_run(record["job"], scenario)
    hardware = equip.for_record(request["places"], record, request["bundle"], progress)
    probe.ensure(hardware, progress)
    return hardware, job


def _first_lines(old: list[str], new: list[str]) -> Optional[tuple[int, str]]:
    for number, (was, now) in enumerate(itertools.zip_longest(old, new, fillvalue="(the end)")):
        if was != now:
            start = max(0, len(os.path.commonprefix([was, now])) - LINE_MAX // 2)
            return number, (f"\n  recorded  {was[start:start + LINE_MAX].strip()}"
                            f"\n  now       {now[start:start + LINE_MAX].strip()}")
    return None


def _first_event(program: str, bundle: str, files: bundles.Files) -> Optional[str]:
    with tempfile.NamedTemporaryFile(suffix=".ordeal") as history:
        history.write(files[bundles.HISTORY][0])
        history.flush()
        old, new = (output_of(program, "history", "cat", "--format", "json", path).splitlines()[1:]
                    for path in (os.path.join(bundle, bundles.HISTORY), history.name))
    found = _first_lines(old, new)
    return None if found is None else f"event {found[0]} of the history{found[1]}"


def _first_difference(program: str, bundle: str, name: str, files: bundles.Files) -> str:
    if not os.path.isfile(os.path.join(bundle, name)) or name in bundles.damaged(bundle):
        return f"{name}, which the bundle lacks or has edited"
    if name not in files:
        return f"{name}, which this run did not write"
    if name == bundles.HISTORY:
        return _first_event(program, bundle, files) or name
    found = _first_lines(*(data.decode(errors="replace").split("\n")
                           for data in (bundles.read(bundle, name), files[name][0])))
    return name if found is None else f"{name}, line {found[0] + 1}{found[1]}"


def _differing(bundle: str, files: bundles.Files) -> list[str]:
    """Compares by the manifest's hashes. The history comes first, and the manifest last."""
    then = bundles.listed(bundle)
    then[bundles.MANIFEST] = sha256(bundles.read(bundle, bundles.MANIFEST))
    now = {name: sha256(data) for name, (data, _) in files.items()}
    names = [name for name in then | now if then.get(name) != now.get(name)]
    return sorted(names, key=lambda n: (n != bundles.HISTORY, n == bundles.MANIFEST, n))


def replay(request: Json, progress: Progress) -> int:
    bundle = request["bundle"]
    record = bundles.read_record(bundle)
    hardware, job = prepare(request, record, progress)
    with jobs.boot(hardware, progress) as machine:
        jobs.submit(machine, job, record["seed"], record["job"]["interrupt_tick"])
        jobs.advance(machine, jobs.Relay(machine, progress).poll)
        files = bundles.of_guest(machine)
    progress.clear()
    bundles.add_record(files, bundles.read(bundle, bundles.RECORD))
    (status, headline), differing = bundles.verdict_of(files), _differing(bundle, files)
    program = request["places"]["program"]
    first = _first_difference(program, bundle, differing[0], files) if differing else None
    if request["json"]:
        print(json.dumps({"identical": not differing, "files": len(files), "differing": differing,
                          "first_difference": first, "status": status}))
    elif differing:
        print(plain(f"differs  {len(differing)} of {len(files)} files: {some(differing)}\n"
                    f"first    {first}\n"
                    f"This was no replay. The new run's status is '{status}'."))
    else:
        print(plain(f"replayed all {len(files)} files are identical\n"
                    f"status   {status}" + (f": {headline}" if headline else "")))
    return EXIT_UNKNOWN if differing else 0


def files_of(request: Json) -> Json:
    """Returns where the layer of the run's files is, for the archive of a bug report."""
    record = bundles.read_record(request["bundle"])
    layer, _ = equip.recorded_files(record, request["bundle"])
    may_leave = record["recipe"].get("files_may_leave")  # older layers have hidden files
    return {"path": layer.name if layer is not None and may_leave else None,
            "private_files": record["job"]["private_files"]}
