# SPDX-License-Identifier: Apache-2.0
"""Merges compose files: interpolates, writes short forms long, applies "extends" and "include".

Afterwards "environment", "depends_on" and "networks" are maps, "volumes" is a map of targets to the
long form, the other lists have the long form too, and paths are absolute. The meaning of keys is
that of the Compose Specification.
"""

import contextlib
import copy
import os
import re
from typing import Any

from caller import Refusal, ask, within
from project import REFUSED, SOURCES, WRITTEN_IMAGE, Json, mapping, sequence, text
from variables import Variables

DEPTH_MAX = 16
FILES_MAX = 1000
PROJECT_NAME = "COMPOSE_PROJECT_NAME"
TYPE_NAMES: dict[type, str] = {str: "text", list: "a list", dict: "a map"}
TYPES: dict[tuple[type, ...], str] = {
    (str,): "image user working_dir hostname container_name stop_signal scale",
    (str, list): "command entrypoint env_file tmpfs",
    (str, dict): "extends",
    (list, dict): "environment depends_on networks",
    (list,): "volumes ports expose links profiles secrets configs",
    (dict,): "deploy healthcheck"}
REPLACED = ("command", "entrypoint", "test")  # other lists are appended


def absolute(directory: str, path: str) -> str:
    if path.startswith("~") and "HOME" in os.environ:
        directory, path = os.environ["HOME"], f"./{path[1:]}"
    return "/" + os.path.normpath(os.path.join("/", directory, path)).lstrip("/")


def directory_of(path: str) -> str:
    return os.path.realpath(os.path.dirname(path))


def pin(directory: str, parent: Any, key: str) -> None:
    if isinstance(mapping(parent).get(key), str):
        parent[key] = absolute(directory, parent[key])


def check_types(service: Any) -> None:
    if not isinstance(service, dict):
        raise Refusal("a service must be a map")
    for types, keys in TYPES.items():
        for key in keys.split():
            if service.get(key) is not None and not isinstance(service[key], types):
                raise Refusal(f"'{key}' must be {' or '.join(TYPE_NAMES[one] for one in types)}")


def list_to_map(key: str, items: list[Any]) -> Json:
    """The items are "NAME=VALUE" or "NAME"."""
    entries = [text(item).partition("=") for item in items]
    if not all(name for name, _, _ in entries):
        raise Refusal(f"'{key}': each item must be NAME or NAME=VALUE; put text with ': ' in "
                      "quotes")
    return {name: value if equals else None for name, equals, value in entries}


def list_of_maps(parent: Json, key: str, inner: str) -> list[Json]:
    """Text becomes a list, and each text in the list {inner: TEXT}."""
    items = [parent[key]] if isinstance(parent.get(key), str) else parent.get(key)
    if not isinstance(items, list):
        return []
    parent[key] = [item if isinstance(item, dict) else {inner: item} for item in items]
    return parent[key]


def long_volume(short: str) -> Json:
    """Reads "[SOURCE:]TARGET[:MODE,...]"."""
    source, *rest = short.split(":", 2)
    if not rest or (len(rest) == 1 and source.startswith("/") and not rest[0].startswith("/")):
        return {"type": "volume", "target": source}
    return {"type": "bind" if source.startswith((".", "/", "~")) else "volume", "source": source,
            "target": rest[0], "read_only": "ro" in "".join(rest[1:]).split(",")}


def volumes_of(directory: str, service: Json) -> Json:
    volumes = {text(item.get("target")).split(":")[0]: {"type": "tmpfs"}
               for item in list_of_maps(service, "tmpfs", "target")}
    for item in sequence(service.get("volumes")):
        volume = long_volume(item) if isinstance(item, str) else mapping(item)
        if not text(volume.get("target")):
            raise Refusal("'volumes': one has no target")
        if volume.get("type") == "bind":
            pin(directory, volume, "source")
        volumes[absolute("/", volume["target"])] = volume
    return volumes


def normalize(directory: str, service: Any) -> None:
    check_types(service)
    for key in ("environment", "depends_on", "networks"):
        if isinstance(service.get(key), list):
            service[key] = list_to_map(key, service[key])
    list_of_maps(service, "secrets", "source")
    list_of_maps(service, "configs", "source")
    for item in list_of_maps(service, "env_file", "path"):
        pin(directory, item, "path")
    service["volumes"] = volumes_of(directory, service)
    service.pop("tmpfs", None)


def record_variables(written: Json, service: Json) -> None:
    """Keeps what interpolation loses: which variable a value came from."""
    environment = written.get("environment")
    entries = sequence(environment) or [f"{key}={value}"
                                        for key, value in mapping(environment).items()]
    found = (re.fullmatch(r"(\w+)=\$\{?(\w+)(:?[-?][^}]*)?\}?", text(one)) for one in entries)
    service[SOURCES] = {one[1]: one[2] for one in found if one}
    if "image" in written:
        service[WRITTEN_IMAGE] = written["image"]


def merge(base: Json, over: Json) -> None:
    """Maps are merged and lists appended, but a command and a volume are replaced."""
    for key in over:
        if key.startswith("!"):
            base.pop(key[1:], None)
    for key, value in over.items():
        old, is_volume = base.get(key), key.startswith("/")
        whole = is_volume or key in REPLACED
        if isinstance(old, dict) and isinstance(value, dict) and not is_volume:
            merge(old, value)
        elif isinstance(old, list) and isinstance(value, list) and not whole:
            old += value
        elif value is not None or not isinstance(old, dict):
            base[key] = copy.deepcopy(value)


def drop_marks(keys: Json) -> None:
    """Removes the marks of base/yaml.h, and what !reset names."""
    for key, value in list(keys.items()):
        drop_marks(mapping(value))
        if key.startswith("!"):
            keys.pop(key, None)
            if value == "reset":
                keys.pop(key[1:], None)


class Loader:
    def __init__(self, variables: Variables, directory: str) -> None:
        self.variables = variables
        self.project: Json = {}
        self.files: list[str] = []
        self.named = variables.get(PROJECT_NAME) is not None  # then no file changes the name
        if not self.named:
            variables.defined[PROJECT_NAME] = os.path.basename(directory)

    def parse(self, path: str, depth: int) -> Json:
        if depth > DEPTH_MAX or len(self.files) >= FILES_MAX:
            raise Refusal(f"{path}: 'extends' or 'include' has a cycle, or is too deep")
        root = {key: value for key, value in mapping(ask("yaml", path=path)).items()
                if not key.startswith("x-") or key == "x-ordeal"}
        self.files.append(path)
        name, directory = root.pop("name", None), directory_of(path)
        if depth == 0 and isinstance(name, str) and not self.named:
            with contextlib.suppress(Refusal):  # the directory's name serves as well
                self.variables.defined[PROJECT_NAME] = self.variables.interpolate(name)
        with within(path):
            written, root = mapping(root.get("services")), self.variables.interpolate(root)
            for name, service in mapping(root.get("services")).items():
                if service is not None and not name.startswith("!"):
                    with within(f"services: {name[:64]}"):
                        normalize(directory, service)
                        record_variables(mapping(written.get(name)), service)
        for key in ("secrets", "configs"):
            for value in mapping(root.get(key)).values():
                pin(directory, value, "file")
        return root

    def extended(self, path: str, service: Any, depth: int) -> Any:
        """Returns the service over the one that it extends."""
        extends = mapping(service).get("extends")
        if extends is None:
            return service
        name = text(extends) or text(mapping(extends).get("service"))
        if isinstance(mapping(extends).get("file"), str):
            path = absolute(directory_of(path), extends["file"])
        services = mapping(self.parse(path, depth + 1).get("services"))
        if name not in services:
            raise Refusal(f"'extends': {path} has no service '{name[:64]}'")
        base = self.extended(path, services[name], depth + 1)
        merge(mapping(base), service)
        return base

    def include(self, path: str, depth: int) -> None:
        root = self.parse(path, depth)
        for include in list_of_maps(root, "include", "path"):
            if len(include) > 1:
                self.variables.notes.append((REFUSED, None, "include: only its 'path' is read"))
            for file in list_of_maps(include, "path", "path"):
                self.include(absolute(directory_of(path), text(file.get("path"))), depth + 1)
        services = mapping(root.get("services"))
        for name, service in services.items():
            services[name] = self.extended(path, service, depth)
        merge(self.project, root)

    def add(self, path: str) -> None:
        """Merges the file over the earlier ones."""
        self.include(path, 0)
        drop_marks(self.project)

    def unite_volumes(self) -> None:
        """Volumes with the same 'name' are one."""
        names = {key: text(mapping(volume).get("name"))
                 for key, volume in mapping(self.project.get("volumes")).items()}
        first = {name: key for key, name in reversed(names.items()) if name}
        for service in mapping(self.project.get("services")).values():
            for mount in map(mapping, mapping(mapping(service).get("volumes")).values()):
                if name := names.get(text(mount.get("source"))):
                    mount["source"] = first[name]
