# SPDX-License-Identifier: Apache-2.0
"""A log and a snapshot, with the planted bugs of ../README.md."""
import os
import threading
import zlib
from pathlib import Path

BLOCK = 65536
CHECKSUMS = {"crc32": zlib.crc32, "adler32": zlib.adler32}


class Store:
    def __init__(self, directory: str, settings: dict[str, str]) -> None:
        os.chdir(directory)
        self.bug, self.checksum = settings["bug"], settings["checksum"]
        self.lock = threading.Lock()
        self.values: dict[str, str] = {}
        self.directory = os.open(".", os.O_RDONLY)
        self.log = os.open("log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
        self.load("snapshot")
        os.ftruncate(self.log, self.load("log"))
        os.fsync(self.log)
        os.fsync(self.directory)

    def encode(self, key: str, value: str, checksum: str) -> bytes:
        data = f"{checksum} {key} {value}\n".encode()
        return b"%08x " % CHECKSUMS[checksum](data) + data

    def load(self, name: str) -> int:
        """Returns the length of the file's intact records."""
        length = 0
        for line in Path(name).read_bytes().splitlines(True) if os.path.exists(name) else []:
            _, checksum, key, value = (line.decode("ascii", "replace").split() + [""] * 4)[:4]
            if self.bug == "current-checksum":
                checksum = self.checksum
            if checksum not in CHECKSUMS or line != self.encode(key, value, checksum):
                break
            if self.bug == "one-block":
                value = value[:BLOCK].ljust(len(value), "\0")
            self.values[key] = value
            length += len(line)
        return length

    def get(self, key: str) -> str | None:
        with self.lock:
            return self.values.get(key)

    def scan(self, prefix: str) -> list[str]:
        with self.lock:
            return [value for key, value in self.values.items() if key.startswith(prefix)]

    def put(self, key: str, value: str) -> None:
        record = self.encode(key, value, self.checksum)
        with self.lock:
            try:
                while record:
                    record = record[os.write(self.log, record):]
                os.fsync(self.log)
            except OSError:
                os._exit(74)
            self.values[key] = value

    def act(self, _name: str) -> None:
        limit = int(self.bug[6:]) if self.bug.startswith("limit-") else None
        with self.lock:
            if self.bug != "stale-snapshot" or not os.path.exists("snapshot.ready"):
                with open("snapshot.new", "wb") as file:
                    file.write(b"".join(self.encode(key, value[:limit], self.checksum)
                                        for key, value in self.values.items()))
                    file.flush()
                    os.fsync(file.fileno())
                os.rename("snapshot.new", "snapshot.ready")
            os.rename("snapshot.ready", "snapshot")
            os.fsync(self.directory)
            os.ftruncate(self.log, 0)
            os.fsync(self.log)
