# SPDX-License-Identifier: Apache-2.0
"""Volumes, secrets and configs. No node may write to this host, so a bind mount becomes a copy
on the node, or a new volume if it is for data."""

import os
import re
import stat
from fnmatch import fnmatch

from project import (CHANGED, REFUSED, UNTESTED, WARNING, Json, Service, is_true, mapping,
                     node_count, sequence, text, valid_name)
from topology import ancestors
from values import literal

COPIES = "/data/opt/files"
HOST_DIRECTORIES = ("/dev/", "/proc/", "/sys/", "/run/", "/var/run/", "/var/lib/docker/", "/lib/")
DATA = ("/var/lib/*", "/var/log/*", "/bitnami/*", "*data/*", "*data[-_0-9]*", "*/datalog/")
SETTINGS = r".*\.(sql|sh|js|py|conf|cnf|cfg|ya?ml|xml|toml|ini|properties|crt|pem|hcl)(\.gz)?"


def volumes_of(service: Service) -> dict[str, Json]:
    return {target: mapping(volume)
            for target, volume in mapping(service.keys.get("volumes")).items()}


def entries(path: str) -> list[str]:
    try:
        return sorted(os.listdir(path))
    except (OSError, ValueError):
        return []


def writes_to(service: Service, source: str) -> bool:
    return any(volume.get("source") == source and not is_true(volume.get("read_only"))
               for volume in volumes_of(service).values())


def filler(service: Service, source: str) -> Service | None:
    if (source.startswith("/") and entries(source)) or all(
            one.get("source") != source for one in volumes_of(service).values()):
        return None
    return next((job for job in ancestors(service) if job.job and writes_to(job, source)), None)


def is_for_data(source: str, target: str) -> bool:
    """A directory that exists may hold the data of an earlier 'compose up'. A path that does not
    is a missing file if both names have an extension."""
    files = entries(source)
    if files and ("initdb" in target or all(re.fullmatch(SETTINGS, name) for name in files)):
        return False
    if not os.path.exists(source) and not all(
            fnmatch(os.path.basename(path), "?*.*") for path in (source, target)):
        return True
    return any(fnmatch(f"{target}/", pattern) for pattern in DATA) or source.endswith("data")


class Mounts:
    def __init__(self, service: Service) -> None:
        self.service, self.project = service, service.project
        self.volumes: list[str] = []
        self.files: Json = {}

    def add(self, source: str, target: str, read_only: bool = False) -> None:
        mode = ":ro" if read_only else ""
        self.volumes.append(literal(f"{source}:{target}{mode}" if source else target))

    def copy(self, path: str, target: str, read_only: bool) -> None:
        if not os.path.exists(path) and path not in self.project.new_files:
            self.service.note(REFUSED, f"volumes: there is no {self.project.relative(path)}")
        copy = f"{COPIES}/{len(self.files) + 1}"
        self.files[copy] = self.project.relative(path)
        self.add(copy, target, read_only)

    def bind(self, source: str, target: str, read_only: bool) -> None:
        note = self.service.note
        mode = os.stat(source).st_mode if os.path.exists(source) else stat.S_IFDIR
        file, own = stat.S_ISREG(mode), self.project.is_near(source)
        data = not file and not read_only and is_for_data(source, target)
        of_host = source == "/" or f"{source}/".startswith(HOST_DIRECTORIES)
        if not source.startswith("/") or not (file or stat.S_ISDIR(mode)) or (
                not own and (of_host or not (file or data))):
            note(REFUSED, f"volumes: a node cannot mount the host's {source}")
        elif data:
            kept = entries(source) if own else []
            note(CHANGED, f"volumes: {target} is a new volume instead of the host's directory" + (
                f", without {', '.join(kept[:3])}{', ...' * (len(kept) > 3)}; mount a file by "
                "itself to keep it" if kept else ""))
            self.note_sharing(source, target)
            self.add("", target)
        else:
            if not read_only:
                note(UNTESTED,
                     f"volumes: {target} is a copy of the host's, which power cuts do not test")
            self.copy(source, target, read_only)

    def note_sharing(self, source: str, target: str) -> None:
        """No partition would cut a shared volume, and a copy for each node is another system."""
        users = [one for one in self.project.services if not one.helper
                 and any(volume.get("source") == source for volume in volumes_of(one).values())]
        if source and node_count(users) > 1 and self.service in users and any(
                writes_to(one, source) for one in users):
            name = self.project.relative(source) if source.startswith("/") else source
            if re.search(r"\blogs?\b", target):
                self.service.note(CHANGED, f"volumes: each node has a '{name}' of its own")
            else:
                self.service.note(REFUSED, f"volumes: {node_count(users)} containers share "
                                  f"'{name}', and nodes share no files; give each a volume of its "
                                  f"own, such as '{target}' without a name")

    def shared_name(self, source: str) -> str:
        """Returns the name of a volume that a job fills for a service that waits for it, or ""."""
        service = self.service
        name = valid_name(source.removeprefix(self.project.directory).strip("/"), 60)
        if job := filler(service, source):
            service.fetches[name] = job
            service.note(CHANGED, f"volumes: '{name}' begins as a copy of what {job.name} left")
        if any(filler(one, source) is service for one in self.project.services):
            service.shares.append(name)
        return name if job or name in service.shares else ""

    def volume(self, target: str, volume: Json) -> None:
        kind, source = text(volume.get("type")), text(volume.get("source"))
        read_only, note = is_true(volume.get("read_only")), self.service.note
        if ":" in target:
            note(REFUSED, f"volumes: the path {target} has a colon")
        elif source and (name := self.shared_name(source)):
            self.add(name, target, read_only)
        elif kind == "bind":
            self.bind(source, target, read_only)
        elif kind == "tmpfs":
            if not target.startswith("/var/log") and any(
                    fnmatch(f"{target}/", pattern) for pattern in DATA):
                note(WARNING, f"tmpfs: {target} seems to hold data, whose durability cannot be "
                     "tested there; make it a volume")
            self.add(f"/tmp/tmpfs-{len(self.volumes) + 1}", target)
        elif kind == "volume":
            self.note_sharing(source, target)
            self.add(source, target, read_only)
        else:
            note(REFUSED, f"volumes: the type '{kind}' is not supported")

    def grants(self, key: str, directory: str) -> None:
        for grant in map(mapping, sequence(self.service.keys.get(key))):
            name = text(grant.get("source"))
            declared = mapping(mapping(self.project.keys.get(key)).get(name))
            target = os.path.join(directory, text(grant.get("target")) or name)
            path = text(declared.get("file"))
            if isinstance(declared.get("content"), str):
                path = f"{self.project.output}/{valid_name(name, 60)}.config"
                self.project.new_files[path] = declared["content"]
            if path:
                self.copy(path, target, True)
            else:
                self.service.note(REFUSED, f"{key}: '{name}' has no 'file' or 'content'")


def add(service: Service) -> None:
    mounts = Mounts(service)
    for target, volume in volumes_of(service).items():
        mounts.volume(target, volume)
    mounts.grants("secrets", "/run/secrets")
    mounts.grants("configs", "/")
    service.role.update({key: value for key, value in
                         (("volumes", mounts.volumes), ("files", mounts.files)) if value})
