# SPDX-License-Identifier: Apache-2.0
"""The cache of layers and snapshots, and of what was found out about this host.

An entry has no name until it is complete and flushed. Each kind is bounded, and loses its least
recently used entries first. An open entry stays readable after it is removed.
"""
import contextlib
import fcntl
import json
import os
import tempfile
from typing import BinaryIO, Iterator, Optional

from common import Failure, sha256

BYTES_MAX = {"layer": 4 << 30, "snapshot": 4 << 30, "packages": 1 << 20, "probe": 1 << 20}


def top() -> str:
    home = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return os.environ.get("ORDEAL_CACHE_DIR") or os.path.join(home, "ordeal")


def directory() -> str:
    path = os.path.join(top(), "replay")
    try:
        os.makedirs(path, mode=0o700, exist_ok=True)
    except OSError as error:
        raise Failure(f"the cache '{path}': {error.strerror}; ORDEAL_CACHE_DIR names another")
    return path


def key(*parts: object) -> str:
    return sha256(json.dumps(parts, sort_keys=True).encode())[:32]


def path_of(name: str, kind: str) -> str:
    return os.path.join(directory(), f"{name}.{kind}")


def names(kind: str) -> list[str]:
    return [name.removesuffix("." + kind) for name in os.listdir(directory())
            if name.endswith("." + kind)]


def find(name: str, kind: str) -> Optional[BinaryIO]:
    try:
        entry = open(path_of(name, kind), "rb")
    except FileNotFoundError:
        return None
    os.utime(entry.fileno())
    return entry


def remove(name: str, kind: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path_of(name, kind))


def prune(kind: str) -> None:
    """The newest entry stays, whatever its size."""
    entries = []
    for name in names(kind):
        with contextlib.suppress(FileNotFoundError):
            status = os.stat(path_of(name, kind))
            entries.append((status.st_mtime_ns, status.st_blocks * 512, name))
    total = 0
    for number, (_, size, name) in enumerate(sorted(entries, reverse=True)):
        total += size
        if number > 0 and total > BYTES_MAX[kind]:
            remove(name, kind)


@contextlib.contextmanager
def store(name: str, kind: str) -> Iterator[BinaryIO]:
    with contextlib.ExitStack() as stack:
        folder = os.open(directory(), os.O_RDONLY)
        stack.callback(os.close, folder)
        try:
            fd = os.open(".", os.O_TMPFILE | os.O_RDWR, 0o600, dir_fd=folder)
            entry: BinaryIO = stack.enter_context(open(fd, "r+b"))
            source = f"/proc/self/fd/{fd}"
        except OSError:  # NFS
            named = tempfile.NamedTemporaryFile(dir=directory(), prefix=".new-", suffix="." + kind)
            source = stack.enter_context(named).name
            entry = stack.enter_context(open(source, "r+b"))
        yield entry
        entry.flush()
        os.fdatasync(entry.fileno())
        with contextlib.suppress(FileExistsError):
            os.link(source, f"{name}.{kind}", dst_dir_fd=folder, follow_symlinks=True)
    prune(kind)


@contextlib.contextmanager
def exclusively(work: str) -> Iterator[None]:
    """For work that parallel commands would otherwise all do."""
    with open(path_of(work, "lock"), "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
