# SPDX-License-Identifier: Apache-2.0
"""Runs Ordeal on the service, and collects the service's log of the ground truth."""
import contextlib
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import yaml

from cases import HERE, Json, merge

EXIT_USAGE = 64
SECRETS = {"MUTANT_API_KEY": "5c1e77a09b3d42f8"}  # any value will do
stopping = threading.Event()


def stop_on_signals() -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: stopping.set())


def read_lines(path: Path) -> list[Json]:
    """Returns the complete lines of a JSONL file that may still grow."""
    return [json.loads(line) for line in path.read_bytes().split(b"\n")[:-1]]


def store_json(path: Path, value: Json) -> None:
    draft = path.with_name(path.name + ".new")
    draft.write_text(json.dumps(value) + "\n")
    draft.rename(path)


def violated_rows(directory: Path) -> list[Json]:
    return [trial for ledger in directory.glob("runs/gates/*/ledger.jsonl")
            for trial in read_lines(ledger) if trial.get("status") == "violation"
            and trial["purpose"] == "row" and not trial["scenario"].endswith("-canary")]


@contextlib.contextmanager
def collect_truth(path: Path) -> Iterator[str]:
    """Yields the address of a socket, and writes its records with times since the Unix epoch.
    Local nodes have their own /tmp, but see /var/tmp."""
    def receive() -> None:
        while data := channel.recv(4096):
            record = json.loads(data)
            record["time_ns"] += time.time_ns() - time.monotonic_ns()
            print(json.dumps(record), file=log)

    with (tempfile.TemporaryDirectory(prefix="truth.", dir="/var/tmp") as parent,
          socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel, open(path, "w") as log):
        address = os.path.join(parent, "socket")
        channel.bind(address)
        receiver = threading.Thread(target=receive)
        receiver.start()
        try:
            yield address
        finally:
            channel.sendto(b"", address)
            receiver.join()


def write_system(directory: Path, system: Json, known: list[Json] | None) -> None:
    (directory / "service").mkdir(parents=True)
    for source in (HERE / "caching_client.py", HERE / "service/openapi.yaml",
                   *HERE.glob("service/*.py")):
        shutil.copyfile(source, directory / source.relative_to(HERE))
    without_anchors = json.loads(json.dumps(system))
    (directory / "system.yaml").write_text(yaml.safe_dump(without_anchors, sort_keys=False))
    if known:
        (directory / "known-findings.yaml").write_text(yaml.safe_dump(known))


def launch(command: list[str], system: Json, directory: Path, fail_fast: bool,
           known: list[Json] | None = None) -> int:
    """Runs a command on ./system in an emptied directory, and returns its exit status. With
    'fail_fast', a gate is interrupted at its first violation."""
    command = [*command, "--provider", "local", "--output", "runs", "--format", "json"]
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    (directory / "command").write_text(shlex.join(command) + "\n")
    with (collect_truth(directory / "truth.jsonl") as address,
          open(directory / "stdout", "w") as out, open(directory / "stderr", "w") as err):
        write_system(directory / "system", merge(system, {"env": {"TRUTH": address}}), known)
        # In its own session, Ordeal gets one SIGINT for a Ctrl-C, not two.
        process = subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=out,
                                   stderr=err, env=os.environ | SECRETS, start_new_session=True)
        while process.poll() is None:
            if stopping.wait(0.5) or (fail_fast and violated_rows(directory)):
                process.send_signal(signal.SIGINT)
                break
        return process.wait()
