# SPDX-License-Identifier: Apache-2.0
"""Reads rendered Kubernetes manifests into a list of objects, and the ordeal.yaml beside them."""

import contextlib
import os
import re
from typing import Any

from caller import Refusal, ask
from project import Json, mapping, sequence, text

OWN_FILE = "ordeal.yaml"
WRITTEN = "ordeal-files"  # the directory of what the import writes beside system.yaml
FILES_MAX = 2000
DOCUMENTS_MAX = 20000  # in a file
PLAIN_KUSTOMIZATION = {"apiVersion", "kind", "resources"}


def at(value: Any, path: str) -> Any:
    """Returns the value at "spec.template.spec", or None."""
    for key in path.split("."):
        value = mapping(value).get(key)
    return value


def maps(value: Any) -> list[Json]:
    return list(map(mapping, sequence(value)))


def name_of(item: Json) -> str:
    return text(at(item, "metadata.name") or at(item, "metadata.generateName"))


def files_in(directory: str) -> list[str]:
    if os.path.exists(f"{directory}/Chart.yaml"):
        raise Refusal(f"{directory} is a chart; render it: helm template {directory} >all.yaml")
    for path in (f"{directory}/kustomization.yaml", f"{directory}/kustomization.yml"):
        if os.path.exists(path):
            keys = mapping(ask("yaml", path=path))
            files = [os.path.join(directory, text(one)) for one in sequence(keys.get("resources"))]
            if set(keys) - PLAIN_KUSTOMIZATION or not all(map(os.path.isfile, files)):
                raise Refusal(f"{path} changes its resources; render it: kustomize build "
                              f"{directory} >all.yaml")
            return files
    files = []
    for entry in sorted(os.scandir(directory), key=lambda entry: entry.name):
        if entry.name.startswith(".") or entry.name in (OWN_FILE, WRITTEN, "system.yaml"):
            continue
        if entry.is_dir(follow_symlinks=False):
            files += [] if os.path.exists(f"{entry.path}/scenario.yaml") else files_in(entry.path)
        elif entry.name.endswith((".yaml", ".yml", ".json")) and entry.is_file():
            files.append(entry.path)
    return files


def document(path: str, part: str, line: int) -> Any:
    """Only an error needs the lines before the document."""
    with contextlib.suppress(Refusal):
        return ask("manifest", path=path, text=part)
    try:
        return ask("manifest", path=path, text="\n" * line + part)
    except Refusal as error:
        if "{{" not in part:
            raise
        raise Refusal(f"{error}; if it is a template, render it: helm template") from None


def documents(path: str) -> list[Any]:
    """A schema may be too large to parse, and only its name matters."""
    found, line = [], 0
    whole = ask("text", path=path).removeprefix("\ufeff").replace("\r\n", "\n")
    if not whole.strip():
        raise Refusal(f"{'standard input' if path == '-' else path} is empty; if 'helm template' "
                      "wrote it, that has failed")
    for part in re.split(r"(?m)^(?=---(?:[ \t]|$))", whole):
        if re.search(r"(?m)^kind: *\W?CustomResourceDefinition", part):
            name = re.search(r"(?m)^  name: *\W?([\w.-]+)", part)
            found.append({"kind": "CustomResourceDefinition", "apiVersion": "v1",
                          "metadata": {"name": name[1] if name else "?"}})
        elif "apiVersion" in part or re.search(r"(?m)^kind:", part):
            found.append(document(path, part, line))
        line += part.count("\n")
        if len(found) > DOCUMENTS_MAX:
            raise Refusal(f"{path}: it has more than {DOCUMENTS_MAX} documents")
    return found


def objects_in(path: str) -> list[Json]:
    found = []
    pending = documents(path)
    for item in map(mapping, pending):
        kind = text(item.get("kind"))
        if kind.endswith("List") and "items" in item:
            pending += sequence(item["items"])
        elif kind == "Kustomization":
            raise Refusal(f"{path}: render it: kustomize build {os.path.dirname(path) or '.'}")
        elif kind and not (name_of(item) and text(item.get("apiVersion"))):
            raise Refusal(f"{path}: a {kind[:64]} needs 'apiVersion' and 'metadata.name'")
        elif kind:
            found.append(item)
        elif "apiVersion" in item and name_of(item):
            raise Refusal(f"{path}: the object {name_of(item)[:64]} needs a 'kind'")
    return found


def read(request: Json) -> Json:
    """Returns what a Cluster is made of, still without images."""
    if request["env_file"] is not None or request["profiles"]:
        raise Refusal("--env-file and --profile are for compose files")
    first = request["files"][0]
    directory = os.path.realpath(first if os.path.isdir(first) else os.path.dirname(first) or ".")
    try:
        files = [one for path in request["files"]
                 for one in (files_in(path) if os.path.isdir(path) else [path])]
    except OSError as error:
        raise Refusal(f"'{error.filename}': {error.strerror}") from None
    if len(files) > FILES_MAX:
        raise Refusal(f"there are {len(files)} files; the limit is {FILES_MAX}")
    own: Any = {}
    if os.path.exists(path := f"{directory}/{OWN_FILE}"):
        own = ask("manifest", path=path, text=ask("text", path=path)) or {}
    if not isinstance(own, dict):
        raise Refusal(f"{OWN_FILE} must be a map with the keys of a system.yaml")
    return {"objects": [item for path in files for item in objects_in(path)], "own": own,
            "directory": directory, "notes": []}
