# SPDX-License-Identifier: Apache-2.0
"""A log and generations of segments, with the planted bugs of ../README.md."""
import json
import os
import threading
import time
from pathlib import Path

BATCH = 128  # objects that are indexed under one lock, or that fit into the first segment


class Store:
    def __init__(self, directory: str, settings: dict[str, str]) -> None:
        os.chdir(directory)
        self.bug, self.lock = settings["bug"], threading.Lock()
        self.quota = int(settings["quota"])
        self.delay_s = float(settings["delay_s"])
        self.timer: threading.Timer | None = None
        self.index: dict[str, str] = {}
        self.rebuilt: dict[str, str] | None = None
        marks = Path().glob("*.seg" if self.bug == "half-generation" else "*.done")
        self.generation = max((int(mark.name.split(".")[0]) for mark in marks), default=0)
        self.remove_other_generations()
        for segment in Path().glob("*.seg"):
            self.index |= json.loads(segment.read_text())
        self.log = os.open("log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        records = Path("log").read_text()
        os.ftruncate(self.log, records.rfind("\n") + 1)
        self.index.update(json.loads(line) for line in records.split("\n")[:-1])

    def remove_other_generations(self) -> None:
        for file in Path().glob("[0-9]*"):
            if not file.name.startswith(f"{self.generation}."):
                file.unlink()

    def get(self, key: str) -> str | None:
        with self.lock:
            return self.index.get(key)

    def put(self, key: str, value: str) -> None:
        with self.lock:
            if key not in self.index and len(self.index) >= self.quota:
                raise MemoryError
            os.write(self.log, json.dumps([key, value]).encode() + b"\n")
            self.index[key] = value
            if self.rebuilt is not None and self.bug != "dropped-update":
                self.rebuilt[key] = value

    def reindex(self) -> None:
        self.rebuilt, at = {}, 0
        while True:
            with self.lock:
                self.rebuilt.update(list(self.index.items())[at:at + BATCH])
                at += BATCH
                if at >= len(self.index):
                    self.index, self.rebuilt = self.rebuilt, None
                    return
            time.sleep(0.002)

    def compact(self) -> None:
        with self.lock:
            self.generation += 1
            items, at = list(self.index.items()), 0
            while at < len(items):
                end = 4 * at + BATCH
                Path("new").write_text(json.dumps(dict(items[at:end])))
                os.rename("new", f"{self.generation}.{at}.seg")
                at = end
            Path(f"{self.generation}.done").touch()
            os.ftruncate(self.log, 0)
            self.remove_other_generations()

    def act(self, name: str) -> None:
        assert self.bug != "failing-actions"
        work = {"reindex": self.reindex, "compact": self.compact}[name]
        if self.delay_s == 0:
            work()
        elif self.timer is None or not self.timer.is_alive():
            self.timer = threading.Timer(self.delay_s, work)
            self.timer.start()
