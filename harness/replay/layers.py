# SPDX-License-Identifier: Apache-2.0
"""Layers: tar files that the guest unpacks over its root image.

A listing maps each path in the guest to {"sha256", "mode"}, {"link"}, {"directory", "mode"},
{"text"} or {"container"}, an unpacked image. The same listing gives the same bytes anywhere.
"""
import io
import os
import stat
import tarfile
from typing import BinaryIO, Iterator, Optional, Sequence

import cache
from common import Failure, Json, sha256_of_file

Listing = dict[str, Json]

EPOCH = 1700000000  # that of the root image
ALIGNMENT = 2 << 20  # of persistent memory
GUEST_FILES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "guest")
DATA = ("base", "scenarios", "systems", "workloads")
NOT_NEEDED = ("ordeal-light", "ordeal-platter.so", "ordeal-init", "ordeal-guest", "ordeal-host")


def add(tar: tarfile.TarFile, name: str, data: bytes = b"", mode: int = 0o644) -> None:
    info = tarfile.TarInfo(name.lstrip("/"))
    info.size, info.mode, info.mtime = len(data), mode, EPOCH
    tar.addfile(info, io.BytesIO(data))


def add_from_host(tar: tarfile.TarFile, name: str, source: str, mode: Optional[int] = None) -> None:
    status = os.lstat(source)
    info = tarfile.TarInfo(name.lstrip("/"))
    info.mode, info.mtime = stat.S_IMODE(status.st_mode) if mode is None else mode, EPOCH
    if stat.S_ISREG(status.st_mode):
        info.size = status.st_size
        with open(source, "rb") as stream:
            tar.addfile(info, stream)
    elif stat.S_ISLNK(status.st_mode):
        info.type, info.linkname = tarfile.SYMTYPE, os.readlink(source)
        tar.addfile(info)
    elif stat.S_ISDIR(status.st_mode):
        info.type = tarfile.DIRTYPE
        tar.addfile(info)
        for child in sorted(os.listdir(source)):
            add_from_host(tar, f"{name}/{child}", f"{source}/{child}")


def container_directory(entry: Json) -> str:
    return os.path.join(cache.top(), "containers", os.path.basename(entry["container"]))


def write(stream: BinaryIO, listing: Listing, sources: dict[str, str]) -> None:
    """A file without an entry in 'sources' has the same path on this host."""
    with tarfile.open(fileobj=stream, mode="w", format=tarfile.GNU_FORMAT) as tar:
        add(tar, "/ordeal/layer")  # BusyBox refuses an empty archive
        for name, entry in sorted(listing.items()):
            if "sha256" in entry:
                add_from_host(tar, name, os.path.realpath(sources.get(name, name)), entry["mode"])
            elif "container" in entry:
                add_from_host(tar, name, container_directory(entry), 0o755)
            elif "text" in entry:
                add(tar, name, entry["text"].encode())
            else:
                info = tarfile.TarInfo(name.lstrip("/"))
                info.type = tarfile.SYMTYPE if "link" in entry else tarfile.DIRTYPE
                info.linkname, info.mtime = entry.get("link", ""), EPOCH
                info.mode = entry.get("mode", 0o755)
                tar.addfile(info)
    stream.truncate(-(-stream.tell() // ALIGNMENT) * ALIGNMENT)


def changed(listing: Listing, sources: dict[str, str]) -> list[str]:
    """Returns the paths whose contents this host does not have."""
    def is_intact(name: str, entry: Json) -> bool:
        if "container" in entry:
            return os.path.isdir(container_directory(entry))
        try:
            source = sources.get(name, name)
            return "sha256" not in entry or (os.path.isfile(source)
                                             and sha256_of_file(source) == entry["sha256"])
        except OSError:
            return False

    return [name for name, entry in sorted(listing.items()) if not is_intact(name, entry)]


def build(listing: Listing, sources: dict[str, str]) -> BinaryIO:
    name = cache.key(listing)
    with cache.exclusively("layer"):
        if not os.path.exists(cache.path_of(name, "layer")):
            with cache.store(name, "layer") as stream:
                write(stream, listing, sources)
                if others := changed(listing, sources):
                    raise Failure(f"'{others[0]}' changed while it was read")
        layer = cache.find(name, "layer")
    assert layer is not None
    return layer


def mode_of(path: str) -> int:
    """Without the bits in which the usual umasks differ."""
    return os.stat(path).st_mode & 0o755


def file_entry(path: str) -> Json:
    return {"sha256": sha256_of_file(path), "mode": mode_of(path)}


# ---- Ordeal's own layer ----

def _files_below(top: str) -> Iterator[str]:
    for folder, folders, files in os.walk(top):
        folders[:] = [name for name in folders if name != "__pycache__"]
        yield from (os.path.join(folder, name) for name in files
                    if not name.endswith((".c", ".h", ".mk")) and not name.startswith("."))


def _programs_in(folder: str, not_needed: Sequence[str]) -> list[str]:
    return [entry.path for entry in os.scandir(folder)
            if entry.name.startswith("ordeal") and entry.name not in not_needed
            and entry.is_file() and (entry.stat().st_mode & 0o100 or entry.name.endswith(".so"))]


def of_ordeal(places: Json, parts: Sequence[str] = DATA,
              not_needed: Sequence[str] = NOT_NEEDED) -> tuple[Listing, dict[str, str]]:
    """Returns listing and sources. A build tree or installation keeps its shape, below /ordeal."""
    program, agent, data = places["program"], places["agent"], os.path.normpath(places["data"])
    folder = os.path.dirname(program)
    files = {program, *_programs_in(folder, not_needed),
             *_programs_in(os.path.dirname(agent), not_needed)}
    tables = [path for part in parts for path in _files_below(os.path.join(data, part))]
    listing: Listing = {}
    if os.path.exists(os.path.join(folder, "config.status")):
        sources = {"/ordeal/build" + path.removeprefix(folder): path for path in files}
        sources |= {"/ordeal/source" + path.removeprefix(data): path for path in tables}
        listing["/ordeal/build/config.status"] = {"text": ""}
        listing["/ordeal/build/source-dir"] = {"text": "/ordeal/source"}
    else:
        files |= {*tables, *(path for path in _files_below(places["libraries"])
                             if os.path.basename(path) not in not_needed)}
        prefix = os.path.commonpath(list(files))
        sources = {"/ordeal/prefix/" + os.path.relpath(path, prefix): path for path in files}
    sources["/ordeal/guest.sh"] = os.path.join(GUEST_FILES, "guest.sh")
    for name, path in sources.items():
        listing[name] = {**file_entry(path), "mode": 0o755 if mode_of(path) & 0o100 else 0o644}
        if path in (program, agent):
            listing["/ordeal/bin/" + ("ordeal" if path == program else os.path.basename(path))] = {
                "link": name}
    return listing, sources


def programs(listing: Listing, sources: dict[str, str]) -> list[str]:
    """Returns the host's paths of the programs and libraries in Ordeal's layer."""
    return [path for name, path in sources.items()
            if listing[name]["mode"] & 0o100 or ".so" in os.path.basename(path)]
