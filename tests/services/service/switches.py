# SPDX-License-Identifier: Apache-2.0
"""The planted bug and the harmless oddities of this process, and the log of the ground truth.

The log goes to a socket of the test (../launch.py), so Ordeal can neither read nor damage it.
"""
from __future__ import annotations

import json
import os
import socket
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from storage import Json

BUG = os.environ.get("BUG", "none")
ENDPOINT = os.environ.get("BUG_ENDPOINT", "")  # if set, the requests of others are correct
ODDITIES = os.environ.get("ODDITY", "").split()
TRUTH = os.environ.get("TRUTH", "")
channel = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
commands: list[Json] = [{}]  # the last one is being handled


class Handling:
    """Attributes what a block logs to a command."""

    def __init__(self, command: Json) -> None:
        self.command = command

    def __enter__(self) -> None:
        commands.append(self.command)

    def __exit__(self, *_: object) -> None:
        commands.pop()


def log_truth(event: str) -> None:
    if (BUG == "none" and event == "executed") or not TRUTH:
        return
    record = {"event": event, "time_ns": time.monotonic_ns(), "node": socket.gethostname(),
              "function": commands[-1].get("f"), "operation": commands[-1].get("operation"),
              "request": commands[-1].get("at")}
    try:
        channel.sendto(json.dumps(record).encode(), TRUTH)
    except (FileNotFoundError, ConnectionRefusedError):
        pass  # a kept case was started by hand


def planted(name: str) -> bool:
    """Returns whether the bug is on for the current command."""
    return name == BUG and ENDPOINT in ("", commands[-1].get("endpoint", ENDPOINT))


def bug(name: str) -> bool:
    """As planted(), and logs that the bug acts. Call it last in a condition."""
    if not planted(name):
        return False
    log_truth("acted")
    return True


class FirstStart:
    """Knows whether the process is the first on its data, and for how long it has worked."""

    def __init__(self) -> None:
        self.is_first = not os.path.exists("started")
        self.since = 0.0
        if oddity("calm-window"):
            open("started", "w").close()

    def has_worked(self, seconds: float) -> bool:
        """The first call starts the clock."""
        self.since = self.since or time.monotonic()
        return self.is_first and time.monotonic() >= self.since + seconds


def oddity(name: str) -> bool:
    return name in ODDITIES
